package controlapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These are the defaults of a [Load]. Together they send about 15,000 searches, which is below the 20,000 events
// that wlmsim up --record can hold.
const (
	DefaultRate = "50/s"
	DefaultFor  = "5m"
)

// These constants bound a load's rate and duration. Its service time is bounded by [maxTakes], like a burst's.
const (
	maxRate = 1000 // per second
	maxFor  = scenario.Duration(time.Hour)
)

// Load is the request body of the command "load", which sends searches at random times, at a steady average rate.
// The fields mean what they mean in a scenario's load. Rates and durations are strings that [Load.Parse] parses, so
// that an error can name the bounds of this command, which are lower than a scenario's.
type Load struct {
	Rate        string `json:"rate,omitzero"` // "": DefaultRate
	For         string `json:"for,omitzero"`  // "": DefaultFor
	Via         string `json:"via,omitzero"`  // a node, "leader" or "all"; "": the coordinating-only nodes, or else all
	User        string `json:"user,omitzero"`
	Role        string `json:"role,omitzero"`         // an extra role, added to the roles that the nodes give the user
	Group       string `json:"group,omitzero"`        // name, not ID; if "", the rules choose the group
	Takes       string `json:"takes,omitzero"`        // service time of each shard; if "" or 0s, that of the index
	CancelAfter string `json:"cancel_after,omitzero"` // "" or 0s: no timeout, but see [loadRun.finalWait]
}

// LoadResult is the response to a [Load].
type LoadResult struct {
	control.Totals
	Skipped uint64 `json:"skipped,omitzero"`  // due but never sent, for lack of CPU or with too many in flight
	Failure string `json:"failure,omitempty"` // the node and the reason of the first error
	Warning string `json:"warning,omitempty"` // why no limit applied to the latest searches
	// Stalled is the first [control.Status.Stalled] that was seen during the load: a warning that too many requests
	// were in flight.
	Stalled  string `json:"stalled,omitempty"`
	Injected string `json:"injected,omitempty"` // the latest [control.Status.Injected]
}

// LoadLine is one line of the streamed response to a [Load], which a client gets if it accepts [jsonLines]. The
// first line announces the load, names the active faults, and has no Second. Then one line follows each second.
// When the last search has ended, there is a line without ElapsedMs. If the load had to cancel its last searches,
// a warning in that line says so. The response ends with a line that has only the result and the conclusion.
type LoadLine struct {
	LoadResult                   // the totals so far
	Second     *control.Interval `json:"second,omitempty"` // the searches since the previous line
	ElapsedMs  int64             `json:"elapsed_ms,omitzero"`
	Events     []string          `json:"events,omitempty"` // the faults and changes since the previous line
	Concluded                    // Its Failure is set only at the end.
}

// Parse converts the rate, the durations and the user to a scenario's load. It reports every value that is invalid
// or beyond its bound. spell converts a JSON field's name to the name that errors should use, such as a flag.
func (l Load) Parse(spell func(field string) string) (scenario.Load, error) {
	var errs []error
	refuse := func(field, value, want string) {
		errs = append(errs, control.Invalid("%s %.40q: want %s", spell(field), value, want))
	}

	spec := scenario.Load{User: l.User}
	err := spec.Rate.UnmarshalText([]byte(cmp.Or(l.Rate, DefaultRate)))
	if err != nil || spec.Rate.Count > maxRate*spec.Rate.Per.Seconds() {
		refuse("rate", l.Rate, fmt.Sprintf("a rate such as 50/s or 10/m, above 0 and at most %d/s", maxRate))
	}
	err = spec.For.UnmarshalText([]byte(cmp.Or(l.For, DefaultFor)))
	if err != nil || spec.For == 0 || spec.For > maxFor {
		refuse("for", l.For, fmt.Sprintf("a duration such as 30s, above 0 and at most %v", maxFor))
	}
	var takes scenario.Duration
	err = takes.UnmarshalText([]byte(cmp.Or(l.Takes, "0s")))
	if err != nil || takes > maxTakes {
		refuse("takes", l.Takes, fmt.Sprintf("a duration such as 100ms, at most %v", maxTakes))
	} else if takes > 0 {
		spec.Takes = &scenario.ServiceTime{Fixed: takes}
	}
	if err := spec.CancelAfter.UnmarshalText([]byte(cmp.Or(l.CancelAfter, "0s"))); err != nil {
		errs = append(errs, control.Invalid("%s: %.200v", spell("cancel_after"), err))
	}
	return spec, errors.Join(errs...)
}

// nodes returns the names of the nodes to which the load sends its searches, round-robin. Nodes that are down are
// included.
func (l Load) nodes(status *control.Status) ([]string, error) {
	var all, coordinators []string
	for _, n := range status.Nodes {
		all = append(all, n.Name)
		if slices.Contains(n.Roles, cluster.CoordinatingOnly) {
			coordinators = append(coordinators, n.Name)
		}
	}

	switch {
	case l.Via == "" && coordinators != nil:
		return coordinators, nil
	case l.Via == "" || l.Via == scenario.All:
		return all, nil
	case slices.Contains(all, l.Via):
		return []string{l.Via}, nil
	case l.Via != scenario.Leader:
		return nil, control.Invalid("unknown node %.40q: want one of %s, leader or all", l.Via, strings.Join(all, ", "))
	}
	leader, err := runningNode(status, scenario.Leader)
	if err != nil {
		return nil, err
	}
	return []string{leader.Name}, nil
}

// describe returns the load in words, as in: sending searches at 50/s for 5m to m1, m2, m3, in group "analytics".
func (l Load) describe(nodes []string) string {
	text := fmt.Sprintf("sending searches at %s for %s to %s", cmp.Or(l.Rate, DefaultRate), cmp.Or(l.For, DefaultFor), strings.Join(nodes, ", "))
	if l.Group == "" {
		return text + ", in whichever group the rules assign"
	}
	return fmt.Sprintf("%s, in group %q", text, l.Group)
}
