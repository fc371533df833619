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
	return withCleanPath(cmp.Or(r.StartedAs, r.Repeat), r.File)
}

// Identity returns the [Identity] of the command's result.
func (c Command) Identity() string { return withCleanPath(c.String(), c.Path) }

// Subject returns the command that a result's verdict is about. It is the [Identity], except after the crash
// of an exploration: that is the verdict of one schedule, which a retry that passes does not contradict.
func Subject(r *result.Result) string {
	if r.Incomplete {
		return Identity(r)
	}
	return withCleanPath(r.Repeat, r.File)
}

func withCleanPath(command, file string) string {
	return strings.Replace(command, " "+result.Quoted(file), " "+result.Quoted(path.Clean(file)), 1)
}

// wordPattern matches one argument, as [result.Quoted] writes it.
const wordPattern = `(?:'[^']*'|\\'|[^ '])+`

var word = regexp.MustCompile(wordPattern)

// Options returns the flags of a result's [Subject] that vary its run, other than --seed and --profile. Each
// includes its quoted value, as in "--set groups.g.node_limit=1".
func Options(r *result.Result) (options []string) {
	words := word.FindAllString(respell(Subject(r)), -1)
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
