package replaycmd

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/internal/shellsyntax"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Identity returns the [Key] of the command that started a result's run.
func Identity(r *result.Result) string { return Key(cmp.Or(r.StartedAs, r.Repeat)) }

// Identity returns the command line with a cleaned path. The [Key] of that line equals what the function [Identity]
// returns for the command's result.
func (c Command) Identity() string {
	c.Path = filepath.ToSlash(filepath.Clean(c.Path))
	return c.String()
}

// Subject returns the [Key] of the command that a result's verdict is about. That is the [Identity], unless an
// exploration has crashed. The verdict is then about the one schedule that crashed, so a retry of the whole
// exploration that passes does not contradict it.
func Subject(r *result.Result) string {
	if r.Incomplete {
		return Identity(r)
	}
	return Key(r.Repeat)
}

// Key normalizes a stored command, so that it compares equal whether Windows or Unix has written it. The result has
// POSIX quotes, and the [PathKey] of the scenario file.
func Key(command string) string {
	const file = 2 // This is the index of FILE in "wlmsim run FILE".
	words := shellsyntax.Split(command)
	if len(words) > file {
		words[file] = PathKey(words[file])
	}
	return shellsyntax.Join(shellsyntax.POSIX, words...)
}

// PathKey returns one spelling of a stored path, so that dir/a.yaml, ./dir/a.yaml and dir\a.yaml are one file. A
// result does not say which system wrote it, and on Unix a backslash can be part of a name. So on Unix, backslashes
// are kept if a file with that name exists. The key is only for comparisons.
func PathKey(file string) string {
	if filepath.Separator == '/' && strings.Contains(file, `\`) {
		if _, err := os.Lstat(file); err == nil {
			return path.Clean(file)
		}
	}
	return path.Clean(strings.ReplaceAll(file, `\`, "/"))
}

// Options returns the flags of a result's [Subject] that vary its run, other than --seed, --profile and
// --opensearch. Each includes its value, as in "--set groups.g.node_limit=1", with POSIX quotes on every system.
func Options(r *result.Result) (options []string) {
	words := shellsyntax.Split(respell(Subject(r)))
	for i, flag := range words {
		switch flag {
		case "--live", "--twice":
			options = append(options, flag)
		case "--set", "--schedule", "--schedules", "--preemptions", "--preemptions-anywhere":
			options = append(options, shellsyntax.Join(shellsyntax.POSIX, words[i:min(i+2, len(words))]...))
		}
	}
	return options
}
