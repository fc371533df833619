package scenario

// Doubt is a guess of wlmsim import that a log can neither confirm nor refute, such as which
// loggers log searches. It says how the load would be wrong. What that does to a limit depends on
// the goal, so wlmsim size adds it.
type Doubt struct {
	// Text says what the import guessed, and how to settle the doubt.
	Text string `yaml:"text" jsonschema:"required"`
	// TooLittleLoadIf is the condition under which the scenario has too few or too short searches,
	// such as "the durations are seconds". Default: there is none.
	TooLittleLoadIf string `yaml:"too_little_load_if"`
	// TooMuchLoadIf is the condition under which the scenario has too many or too long searches.
	// Default: there is none.
	TooMuchLoadIf string `yaml:"too_much_load_if"`
}

// Describe returns the doubt's text, and then each of its conditions with an effect, such as "the
// limit may be too low". The last sentence has no period.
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
