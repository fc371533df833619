package replaycmd

import (
	"strconv"

	"github.com/wlmsim/wlmsim/sim/result"
)

// Command describes one run or exploration.
type Command struct {
	Path    string
	Profile string
	Set     []string // assignments of --set
	Seed    *uint64  // nil for an exploration
	Flags   []string // the flags of an exploration, from [Schedules.Flags]
	Live    bool
	Twice   bool
}

// Args returns the arguments of wlmsim.
func (c Command) Args() []string {
	args := []string{"explore", c.Path}
	if c.Seed != nil {
		args = []string{"run", c.Path, "--seed", strconv.FormatUint(*c.Seed, 10)}
	}
	args = append(args, "--profile", c.Profile)
	args = append(args, c.Flags...)
	for _, assignment := range c.Set {
		args = append(args, "--set", assignment)
	}
	if c.Live {
		args = append(args, "--live")
	}
	if c.Twice {
		args = append(args, "--twice")
	}
	return args
}

// String returns the command line, quoted for this system's shells.
func (c Command) String() string { return result.Command(c.Args()...) }

// Schedules selects the schedules of an exploration. The zero value selects the defaults.
type Schedules struct {
	Only        *string // the one schedule to execute
	Max         int
	Preemptions *int // --preemptions; nil if not set, and negative for no bound
	Anywhere    *int // --preemptions-anywhere; nil if not set, and negative for no bound
}

// Flags returns the flags of `wlmsim explore` that make the selection.
func (s Schedules) Flags() (flags []string) {
	if s.Only != nil {
		flags = append(flags, "--schedule", *s.Only)
	}
	if s.Max > 0 {
		flags = append(flags, "--schedules", strconv.Itoa(s.Max))
	}
	flags = appendBound(flags, "--preemptions", s.Preemptions)
	return appendBound(flags, "--preemptions-anywhere", s.Anywhere)
}

func appendBound(flags []string, flag string, bound *int) []string {
	switch {
	case bound == nil:
		return flags
	case *bound < 0:
		return append(flags, flag, "all")
	}
	return append(flags, flag, strconv.Itoa(*bound))
}
