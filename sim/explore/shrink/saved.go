package shrink

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Repeat returns the command that reproduces the failure, once the file has been saved at path.
func (s *Shrunk) Repeat(path string) string {
	if s.Failure.Schedule != nil {
		return result.Command("explore", path, "--schedule", s.Failure.Schedule.String())
	}
	return result.Command("run", path, "--seed", strconv.FormatUint(s.Failure.Seed, 10))
}

// Text returns the text of the scenario file to save at path. Comments at the top say how the file fails:
//
//	# check: rejection_attribution
//	# failure: a throttled search was counted against the wrong group: ...
//	# schedule: update applier first×4 second×4 applier
//	# repeat: wlmsim explore lag.reviewed.yaml --schedule 'update applier ...'
//
// A run has seed: in place of schedule:. [Read] reads it back.
func (s *Shrunk) Text(path string) []byte {
	how := "schedule: " + s.Failure.Schedule.String()
	if s.Failure.Schedule == nil {
		how = "seed: " + strconv.FormatUint(s.Failure.Seed, 10)
	}
	repeat := safetext.Line(s.Repeat(path)) // A line break in the path would end the comment.
	return fmt.Appendf(nil, "# check: %s\n# failure: %s\n# %s\n# repeat: %s\n%s",
		oneLine(s.Failure.Check), oneLine(s.Failure.Message), how, repeat, scenario.Print(s.File))
}

// oneLine replaces each run of white space in text, including line breaks, by one space, and trims the ends.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Read parses a file that has the text of [Shrunk.Text], and returns the scenario and the failure that its header
// describes. If the file does not exist, the error matches [os.ErrNotExist].
func Read(path string) (*scenario.File, Failure, error) {
	var failure Failure
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, failure, err
	}

	f, err := scenario.Parse(path, text)
	replayable := false
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch key {
		case "# check":
			failure.Check = value
		case "# failure", "# message": // Releases up to 0.20.0 wrote the second.
			failure.Message = value
		case "# schedule":
			schedule, parseErr := explore.ParseSchedule(value)
			err = errors.Join(err, parseErr)
			failure.Schedule = schedule
			replayable = true
		case "# seed":
			seed, parseErr := strconv.ParseUint(value, 10, 64)
			err = errors.Join(err, parseErr)
			failure.Seed = seed
			replayable = true
		}
	}

	if failure.Check == "" || !replayable {
		err = errors.Join(err, errors.New("the file's header comments must have check, and either schedule or seed"))
	}
	if err != nil {
		return nil, Failure{}, fmt.Errorf("%s: %w", path, err)
	}
	return f, failure, nil
}
