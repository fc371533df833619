package fuzz

import (
	"cmp"
	"fmt"
)

// contention is a race of two equal clients, which meet at every lock and counter on their path.
type contention struct {
	limit, free int      // the bucket's limit, and how many of its permits are free when the race begins
	searches    []string // of each client
	mode        string   // resiliency mode; "": one that throttles
	deep        bool     // two preemptions, so that a release can interrupt a rejection
	kind        limitKind
}

// limitKind is the code that counts the contended permits.
type limitKind int

const (
	nodeLimit limitKind = iota
	sharedLimit
	rollbackLimit // a node limit under acquire: rollback
	overflowLimit // a shared limit behind a full node limit
	limitKinds
)

// How a contender's search ends.
const (
	finishes = ", index: logs"
	holds    = ", index: logs, hold: true"
	fails    = ", index: gone"
)

// contentions cover a bucket's creation, its last permit, its removal and each outcome. A second
// search exposes a count that the first ones left wrong.
var contentions = [...]contention{
	{limit: 1, free: 1, searches: []string{finishes, holds}},
	{limit: 1, free: 0, searches: []string{finishes}, mode: "monitor"},
	{limit: 2, free: 2, searches: []string{finishes}},
	{limit: 2, free: 1, searches: []string{holds}},
	{limit: 1, free: 0, searches: []string{finishes}},
	{limit: 1, free: 1, searches: []string{fails, holds}},
	{limit: 1, free: 1, searches: []string{finishes}, deep: true},
	{limit: 2, free: 2, searches: []string{fails, holds}},
	{limit: 3, free: 1, searches: []string{finishes, holds}},
}

func (k limitKind) shared() bool { return k == sharedLimit || k == overflowLimit }

// contendedLimits is [generator.limits] for the test's contention.
func (g *generator) contendedLimits() (text string, capacity int) {
	c := g.contention
	text = fmt.Sprintf("by: %s, resiliency_mode: %s",
		g.throttleAttribute(), cmp.Or(c.mode, pick(g, "enforced", "soft")))
	switch {
	case !g.shared:
		return fmt.Sprintf("node_limit: %d, %s", c.limit, text), c.limit
	case c.kind == overflowLimit:
		return fmt.Sprintf("node_limit: 1, shared_limit: %d, %s", c.limit, text), 1 + c.limit
	}
	return fmt.Sprintf("shared_limit: %d, %s", c.limit, text), c.limit
}

func (r *race) contender() (actions []string) {
	for _, ending := range r.contention.searches {
		actions = append(actions, r.searchWith(r.hotBucket("a")+ending))
	}
	return actions
}
