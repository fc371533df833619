package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// snapshot has what a command can change. Comparing the snapshots from before and after a command tells what the
// command did. The request alone does not tell that: "leader" may be any node, and a kill also ends that node's
// pause and holds.
type snapshot struct {
	lives  []*life // by the index of the member
	faults []*Fault
}

func (c *Controller) snapshot() snapshot {
	s := snapshot{faults: *c.faults.Load()}
	for _, m := range c.members {
		s.lives = append(s.lives, m.life.Load())
	}
	return s
}

// effectsSince describes what a command has changed. It must run in the same job as the command (see
// [Controller.inTurn]), so that no other command comes in between. The result still includes timed restarts and ends
// of faults that came due while the command waited in [Controller.leave]. d is the time after which the command ends
// by itself, or 0.
func (c *Controller) effectsSince(before snapshot, d scenario.Duration, target Target) []string {
	now := c.snapshot()
	effects := c.effectsOnNodes(before, now, d, target)
	for _, f := range before.faults {
		if !slices.Contains(now.faults, f) {
			effects = append(effects, fmt.Sprintf("fault %s ended: %s", f.ID, f.inWords))
		}
	}
	for _, f := range now.faults {
		if !slices.Contains(before.faults, f) {
			effects = append(effects, f.describeStart()+". "+describeFaultEnd(f.ID, d, target))
		}
	}
	return effects
}

func (c *Controller) effectsOnNodes(before, now snapshot, d scenario.Duration, target Target) (effects []string) {
	byVerb := map[string][]string{}
	var lostData []string
	for i, m := range c.members {
		verb := string(now.lives[i].state)
		switch {
		case now.lives[i] == before.lives[i]:
			continue
		case now.lives[i].state == Running:
			verb = "started"
		case before.lives[i].state != Running:
			if now.lives[i].restartAt.Equal(before.lives[i].restartAt) {
				continue
			}
			verb = "still down:"
		case slices.Contains(m.Roles, cluster.Data):
			lostData = append(lostData, m.Name)
		}
		byVerb[verb] = append(byVerb[verb], m.Name)
	}

	for _, verb := range slices.Sorted(maps.Keys(byVerb)) {
		names := byVerb[verb]
		text := verb + " " + strings.Join(names, ", ")
		if verb != "started" {
			text += ". " + describeRestart(names, d, target)
		}
		effects = append(effects, text)
	}

	if lostData != nil {
		effects = append(effects, "searches cannot use the shard copies on "+strings.Join(lostData, ", "))
	}
	return effects
}

// describeFaultEnd returns a sentence that says that a fault ends after d. If d is 0, the sentence suggests the
// command that ends the fault.
func describeFaultEnd(id string, d scenario.Duration, target Target) string {
	if d > 0 {
		return fmt.Sprintf("It ends in %v.", d)
	}
	return "To end it, " + target.Suggest("heal "+id)
}

// describeRestart returns a sentence that says that nodes restart after d. If d is 0, the sentence suggests the
// command that restarts them.
func describeRestart(names []string, d scenario.Duration, target Target) string {
	switch {
	case d > 0 && len(names) == 1:
		return fmt.Sprintf("It restarts in %v.", d)
	case d > 0:
		return fmt.Sprintf("They restart in %v.", d)
	case len(names) == 1:
		return "To restart it, " + target.Suggest("start "+names[0])
	}
	return "To restart them, " + target.Suggest("start all")
}
