package searchlog

import "fmt"

// Doubt is the error for a log that can be read in several ways. Its text says what is unclear, and how to settle
// that, usually with a flag of wlmsim import.
type Doubt struct {
	error
	// Edit says how to settle the doubt in the file itself, for a reader that has no flags. It is "" if the text
	// already says that.
	Edit string
}

// Doubtf returns a [Doubt] whose text is formatted as by [fmt.Errorf].
func Doubtf(format string, args ...any) Doubt { return Doubt{error: fmt.Errorf(format, args...)} }

// OrEdit returns the doubt with its field Edit set.
func (d Doubt) OrEdit(format string, args ...any) Doubt {
	d.Edit = fmt.Sprintf(format, args...)
	return d
}

// UnitEdit settles any doubt about the unit of durations. Renaming the field would not, because a name such as
// request_time also shows that the log's times are ends.
const UnitEdit = "write each duration with its unit, such as 120ms"
