package repeat

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// Identity returns the command that started a result's run. Its path is cleaned, so that ./a.yaml and a.yaml
// are one file.
func Identity(r *result.Result) string {
	command := cmp.Or(r.StartedAs, r.Repeat)
	return strings.Replace(command, " "+result.Quoted(r.File), " "+result.Quoted(path.Clean(r.File)), 1)
}

// Identity returns the [Identity] of the command's result.
func (c Command) Identity() string {
	return Identity(&result.Result{File: c.Path, Repeat: c.String()})
}

// word matches one argument, as [result.Quoted] writes it.
var word = regexp.MustCompile(`(?:'[^']*'|\\'|[^ '])+`)

// Options returns the flags of a result's [Identity] that vary its run, other than --seed and --profile. Each
// includes its quoted value, as in "--set groups.g.node_limit=1".
func Options(r *result.Result) (options []string) {
	words := word.FindAllString(Identity(r), -1)
	for i, flag := range words {
		switch flag {
		case "--live", "--twice":
			options = append(options, flag)
		case "--set", "--schedule", "--schedules", "--preemptions", "--preemptions-anywhere":
			options = append(options, strings.Join(words[i:min(i+2, len(words))], " "))
		}
	}
	return options
}
