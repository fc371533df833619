package main

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// fix is a change that an operator might try after an incident: one of the group's keys gets another value, for the
// whole experiment. Exactly one field is set.
type fix struct {
	nodeLimit, sharedLimit int
	byUser                 bool // The limits of the whole group become per-user limits.
}

// fix draws a fix that changes the limits l.
func (g generator) fix(l limits) fix {
	choices := []fix{{nodeLimit: l.node + 1 + g.IntN(4)}}
	if l.shared > 0 {
		choices = append(choices, fix{sharedLimit: pick(g, 1, 2*l.shared, 100)})
	}
	if !l.byUser {
		choices = append(choices, fix{byUser: true})
	}
	return pick(g, choices...)
}

// String returns the fix as KEY=VALUE.
func (f fix) String() string {
	switch {
	case f.nodeLimit > 0:
		return fmt.Sprint("node_limit=", f.nodeLimit)
	case f.sharedLimit > 0:
		return fmt.Sprint("shared_limit=", f.sharedLimit)
	}
	return "by=username"
}

// appliedTo returns the plan for making the fix live. Its faults hit the same nodes as before, even if the fix
// changes the owners of buckets.
func (f fix) appliedTo(p plan) plan {
	switch {
	case f.nodeLimit > 0:
		p.limits.node = f.nodeLimit
	case f.sharedLimit > 0:
		p.limits.shared = f.sharedLimit
	default:
		p.limits.byUser = true
	}
	for i, r := range p.rounds {
		if f.nodeLimit > 0 && r.nodeLimit > 0 {
			p.rounds[i].nodeLimit = f.nodeLimit
		}
	}
	return p
}

// flagsFor returns the flags of wlmsim run that try the fix on a recorded file. The experiment's updates are steps
// that set the node_limit, so a fix of that limit must change them too.
func (f fix) flagsFor(path string) ([]string, error) {
	recorded, err := scenario.Read(path)
	if err != nil {
		return nil, err
	}
	flags := []string{fmt.Sprintf("--set=groups.g.%v", f)}
	for i, s := range recorded.Steps {
		if s.PutGroup != nil && f.nodeLimit > 0 {
			flags = append(flags, fmt.Sprintf("--set=steps.%d.%v", i+1, f))
		}
	}
	return flags, nil
}
