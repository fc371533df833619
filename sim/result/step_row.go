package result

// StepRow is a row of the table of a run's steps. It says what one step did, with all its repetitions. A row can
// also mark the start or the end of a registration lag, which [Step] explains. Its texts are for people, and may be
// reworded.
type StepRow struct {
	At      *float64 `json:"at,omitempty"`      // seconds from time 0 of the file; nil if the step never started
	Action  string   `json:"action"`            // what the step did, such as "search first via d1"
	Results []string `json:"results,omitempty"` // one for each distinct result, the earliest first
	Lag     int      `json:"lag,omitempty"`     // 1 where a registration lag (see [Step]) starts, and -1 where it ends
	// Unmet means that the step could not be carried out, or that one of its expectations did not pass.
	Unmet bool `json:"unmet,omitempty"`
	// FirstFailure marks the row of the run's first failure, which a report keeps even if it shortens the table. At
	// most one row has it.
	FirstFailure bool `json:"first_failure,omitempty"`
	// Subjects links the row to the entries of [Result.Notes] that summarize it. It has the [Warning.Subject] of
	// each such note.
	Subjects []string `json:"subjects,omitempty"`
}
