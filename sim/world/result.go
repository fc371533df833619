package world

import (
	"strconv"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Check is the result of one check.
type Check = check.Result

// repeat returns the command that repeats a run.
func repeat(o *Options, file, profile string, seed uint64) string {
	words := []string{"run", file, "--seed", strconv.FormatUint(seed, 10), "--profile", profile}
	for _, set := range o.Set {
		words = append(words, "--set", set)
	}
	return result.Command(words...)
}
