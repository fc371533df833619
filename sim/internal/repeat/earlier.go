package repeat

import (
	"regexp"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// earlierSpelling matches the start of a command that 0.6.0 wrote for an exploration that crashed, hung or was
// rejected. Its flags are sorted by name, and stand before --profile.
var earlierSpelling = regexp.MustCompile(`^(wlmsim explore ` + wordPattern + `)` +
	`((?: --preemptions=\w+)?(?: --preemptions-anywhere=\w+)?)` +
	`((?: --schedule[= ]` + wordPattern + `| '--schedule=[^']*')?(?: --schedules=\d+)?)` +
	`( --profile ` + wordPattern + `)`)

// Respelled returns a result's replay command as [Command] would write it, with a cleaned path. changed is true
// if an earlier release has spelled it differently.
func Respelled(r *result.Result) (command string, changed bool) {
	stored := withCleanPath(r.Repeat, r.File)
	command = respell(stored)
	return command, command != stored
}

func respell(command string) string {
	parts := earlierSpelling.FindStringSubmatch(command)
	if parts == nil {
		return command
	}
	matched, start, bounds, schedules, profile := parts[0], parts[1], parts[2], parts[3], parts[4]
	separateValues := strings.NewReplacer("'--schedule=", "--schedule '", "=", " ")
	return start + profile + separateValues.Replace(schedules+bounds) + command[len(matched):]
}
