package replaycmd

import (
	"strings"

	"github.com/wlmsim/wlmsim/internal/shellsyntax"
	"github.com/wlmsim/wlmsim/sim/result"
)

// OfSchedule returns the command that replays one schedule of an exploration. ok is false if the schedule is
// empty, or if the result is not one of `wlmsim explore`.
func OfSchedule(r *result.Result, schedule string) (command string, ok bool) {
	if schedule == "" || !strings.HasPrefix(r.Repeat, result.Command("explore")+" ") {
		return "", false
	}
	words := shellsyntax.Split(respell(r.Repeat))[1:]
	var args []string
	for i := 0; i < len(words); i++ {
		switch words[i] {
		case "--schedule", "--schedules", "--preemptions", "--preemptions-anywhere":
			i++ // These select other schedules, so each is dropped with its value.
		default:
			args = append(args, words[i])
		}
	}
	return result.Command(append(args, "--schedule", schedule)...), true
}
