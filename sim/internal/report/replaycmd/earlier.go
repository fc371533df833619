package replaycmd

import (
	"regexp"
	"strings"

	"github.com/wlmsim/wlmsim/internal/shellsyntax"
	"github.com/wlmsim/wlmsim/sim/result"
)

// earlierSpelling matches the start of a command that wlmsim 0.6.0 wrote for an exploration that crashed, hung or
// was rejected. Its flags are sorted by name, and stand before --profile.
var earlierSpelling = regexp.MustCompile(`^(wlmsim explore ` + shellsyntax.WordPattern + `)` +
	`((?: --preemptions=\w+)?(?: --preemptions-anywhere=\w+)?)` +
	`((?: --schedule[= ]` + shellsyntax.WordPattern + `| '--schedule=[^']*')?(?: --schedules=\d+)?)` +
	`( --profile ` + shellsyntax.WordPattern + `)`)

// Respelled returns the [Key] of a result's replay command, with its flags as [Command] would write them.
// changed is true if an earlier release has spelled them differently.
func Respelled(r *result.Result) (command string, changed bool) {
	stored := Key(r.Repeat)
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
