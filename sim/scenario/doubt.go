package scenario

// Doubt is a guess that a stored import rests on, because its log does not settle it, such as which loggers log
// searches. It says whether a wrong guess would make the load too low or too high. The effect on a recommended
// limit depends on the sizing goal, so wlmsim size supplies that part; see [Doubt.Describe].
type Doubt struct {
	// Text says what the import guessed, and how to settle the doubt.
	Text string `yaml:"text" jsonschema:"required"`
	// TooLittleLoadIf says in plain words when the scenario has fewer or shorter searches than the real traffic,
	// such as "the durations are seconds". Default: there is none.
	TooLittleLoadIf string `yaml:"too_little_load_if"`
	// TooMuchLoadIf says in plain words when the scenario has more or longer searches than the real traffic.
	// Default: there is none.
	TooMuchLoadIf string `yaml:"too_much_load_if"`
}

// Describe returns the doubt's text, followed by a sentence "If CONDITION, EFFECT" for each condition that is set.
// The arguments are the effects, such as "the limit may be too low". The last sentence has no period.
func (d Doubt) Describe(effectOfTooLittle, effectOfTooMuch string) string {
	text := d.Text
	if d.TooLittleLoadIf != "" {
		text += ". If " + d.TooLittleLoadIf + ", " + effectOfTooLittle
	}
	if d.TooMuchLoadIf != "" {
		text += ". If " + d.TooMuchLoadIf + ", " + effectOfTooMuch
	}
	return text
}
