package result

import (
	"maps"

	"github.com/wlmsim/wlmsim/sim/check"
)

// IdleInvariants returns the invariants that a comparison of these results leaves out. Such an invariant had
// nothing to check in at least one result, and its verdict is passed or not checked in all the others.
func IdleInvariants(results ...*Result) map[string]bool {
	idle, notable := map[string]bool{}, map[string]bool{}
	for _, r := range results {
		for _, c := range r.Checks {
			if c.Idle {
				idle[c.Name] = true
			}
			if check.Worse(c.Verdict, check.NotChecked) {
				notable[c.Name] = true
			}
		}
	}
	maps.DeleteFunc(idle, func(name string, _ bool) bool { return notable[name] })
	return idle
}
