package fuzz

import (
	"cmp"
	"fmt"
)

// contention describes a race in which two clients send the same searches to one bucket. They therefore compete for
// every lock and counter that those searches use.
type contention struct {
	limit, free int      // the bucket's limit, and how many of its permits are free when the race begins
	searches    []string // how each of a client's searches ends: finishes, holds or fails
	mode        string   // the group's resiliency mode; "" picks one that throttles
	// deep makes sure that the race allows two preemptions, so that one search can release its permit while the
	// other is being rejected.
	deep bool
	kind limitKind
}

// limitKind is the kind of limit for whose permits the clients compete. Each kind exercises different code in the
// throttle.
type limitKind int

const (
	nodeLimit limitKind = iota
	sharedLimit
	rollbackLimit // a node limit, with the switch "acquire: rollback"; see wlm.AcquireRollback
	overflowLimit // a shared limit that searches use once a node limit of 1 is full
	limitKinds
)

// How a contender's search ends.
const (
	finishes = ", index: logs"
	holds    = ", index: logs, hold: true"
	fails    = ", index: gone"
)

// contentions lists the races in which two clients compete for one bucket. Together they cover the creation of a
// bucket, its last free permit, its removal, and searches that finish, hold their permit or fail. Where a client
// sends a second search, that search shows whether the first searches have left the bucket's count wrong.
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

// contendedLimits is like [generator.limits], but takes the size and kind of the limit from the test's [contention].
func (g *generator) contendedLimits() (text string, capacity int) {
	c := g.contention
	text = fmt.Sprintf("by: %s, resiliency_mode: %s",
		g.throttleAttribute(), cmp.Or(c.mode, pick(g, "enforced", "soft")))
	switch {
	case !g.shared:
		return fmt.Sprintf("node_limit: %d%s, %s", c.limit, g.queue(), text), c.limit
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
