package result

import "github.com/wlmsim/wlmsim/sim/check"

// Untried is a step that had no effect in a run or an exploration, or an expectation that a run has not checked. By
// itself it changes no verdict, because another seed, profile or --set value may try it. A command that finds it
// tried by no run of the file makes their passes inconclusive.
type Untried struct {
	Name    string `json:"name"`           // a step's path for --set, or the name of an expectation's check
	Line    int    `json:"line,omitempty"` // line number in the file, or 0 if there is none
	Message string `json:"message"`        // what to tell the user if no run has tried it
	// Drawn is true if the seed has chosen times or nodes of the file's steps. A single seed may then leave a step
	// untried by chance.
	Drawn bool `json:"drawn,omitempty"`
}

// Check returns the check that a run gets if no run of its file has tried u.
func (u Untried) Check() check.Result {
	return check.Result{Name: u.Name, Verdict: check.Inconclusive, Line: u.Line, Message: u.Message}
}
