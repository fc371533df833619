package observer

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
)

// unknownGroups reports each group name that a Go test used although no such group ever existed. If
// the test read that group's metrics, the result is an inconclusive check. Otherwise it is only a
// warning, because a test may send searches to a missing group on purpose.
func (rep *Reporter) unknownGroups() (checks []check.Result) {
	named := rep.run.GroupsOfTest()
	for _, name := range slices.Sorted(maps.Keys(named)) {
		message := fmt.Sprintf("the test names group %q, but no group ever had that name; there were %v",
			name, rep.run.KnownGroups())
		switch {
		case name == "" || len(rep.run.AllGroups(name)) > 0:
		case named[name]:
			checks = append(checks, check.Result{Name: "group " + name, Verdict: check.Inconclusive, Message: message})
		default:
			rep.ledger.Warn("", "%s", message)
		}
	}
	return checks
}
