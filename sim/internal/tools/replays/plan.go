package main

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	nodes         = 3
	rounds        = 3
	steadyClients = 6
)

// plan is what an experiment does, and when. Its times count from the creation of the group. Since they are fixed in
// advance, the same experiment can be repeated with a fix.
type plan struct {
	limits limits
	rounds [rounds]round
	end    time.Duration

	// A plan has either arrivals or steady clients.
	arrivals []arrival // sorted by time
	steady   []steadyClient

	fix fix
}

// limits is the throttling of the group g. A limit of 0 is no limit.
type limits struct {
	node, shared int
	byUser       bool
}

// round is a fault of about two seconds. The limit may be updated halfway through, and that update may have to wait
// for the fault to end.
type round struct {
	faultAt, updateAt, cureAt time.Duration

	fault string // a command of wlmsim ctl, without its node
	node  int
	// If ownerOf is set, the fault hits the owner of that shared bucket instead of node.
	ownerOf   *bucket
	nodeLimit int // the updated limit, or 0 for no update
}

func (r round) stopsNode() bool { return r.fault == "kill" || r.fault == "stop" }

// bucket is a shared bucket of the group g. user is empty if the group has only one bucket.
type bucket struct{ user string }

// target returns the node that the round's fault hits, given the group's ID.
func (r round) target(groupID string) int {
	if r.ownerOf == nil {
		return r.node
	}
	key := throttleby.BucketKey(groupID, "group", "")
	if r.ownerOf.user != "" {
		key = throttleby.BucketKey(groupID, "username", r.ownerOf.user)
	}
	names := []string{"m1", "m2", "m3"}
	return slices.Index(names, wlm.OwnerOf(key, names))
}

// arrival is a search that is sent at a fixed time, whatever became of earlier ones.
type arrival struct {
	at   time.Duration
	node int
	search
}

// steadyClient waits for each response, and thinks, before it sends its search again.
type steadyClient struct {
	node  int
	think time.Duration
	search
}

// generator draws the parts of a plan.
type generator struct{ *rand.Rand }

// newPlan generates the plan of a seed. Even seeds have a shared limit, and aim half of their faults at the owner of
// a bucket. Of every three seeds, one has bursts, one a stream of single searches, and one steady clients.
func newPlan(seed uint64) plan {
	g := generator{rand.New(rand.NewPCG(seed, 0))}
	p := plan{limits: limits{node: 1 + g.IntN(3), byUser: pick(g, false, true)}}
	if seed%2 == 0 {
		p.limits.node, p.limits.shared = g.IntN(2), 2+g.IntN(3)
	}

	// The faults, updates and cures are about a second apart. Bursts come between them.
	var gaps []time.Duration
	next := func() time.Duration {
		gaps = append(gaps, p.end+g.milliseconds(400, 800))
		p.end = gaps[len(gaps)-1] + g.milliseconds(300, 700)
		return p.end
	}
	for i := range p.rounds {
		r := round{faultAt: next(), updateAt: next(), cureAt: next()}
		r.fault, r.node = pick(g, "kill", "stop", "pause", "partition", "slow --latency 50ms", "hold"), g.IntN(nodes)
		if p.limits.shared > 0 && pick(g, false, true) {
			r.ownerOf = &bucket{}
			if p.limits.byUser {
				r.ownerOf.user = g.user()
			}
		}
		if i > 0 {
			r.nodeLimit = 1 + g.IntN(p.limits.node+2)
		}
		if r.stopsNode() {
			p.end += time.Second // The node needs this time to start, before the next fault.
		}
		p.rounds[i] = r
	}
	next()

	switch seed % 3 {
	case 0:
		p.arrivals = g.bursts(gaps)
	case 1:
		p.arrivals = g.stream(p.end)
	case 2:
		p.steady = g.steadyClients()
	}
	p.fix = g.fix(p.limits)
	return p
}

// bursts draws a burst of equal searches for each of the times.
func (g generator) bursts(times []time.Duration) (all []arrival) {
	for _, at := range times {
		a := arrival{at, g.IntN(nodes), search{user: g.user(), takes: g.milliseconds(300, 1500)}}
		for range 3 + g.IntN(10) {
			all = append(all, a)
		}
	}
	return all
}

// stream draws about 25 searches a second, each with a random user and node.
func (g generator) stream(end time.Duration) (all []arrival) {
	takes := g.milliseconds(200, 600)
	for at := g.milliseconds(5, 75); at < end; at += g.milliseconds(5, 75) {
		all = append(all, arrival{at, g.IntN(nodes), search{user: g.user(), takes: takes}})
	}
	return all
}

// steadyClients draws clients that wait for their responses. The first client's searches need longer than its
// timeout. The second client's searches time out if a fault makes them take over a second.
func (g generator) steadyClients() []steadyClient {
	all := make([]steadyClient, steadyClients)
	for i := range all {
		s := search{user: g.user(), takes: pick(g, 0, g.milliseconds(30, 200))}
		all[i] = steadyClient{g.IntN(nodes), g.milliseconds(30, 150), s}
	}
	all[0].takes, all[0].timeout = 2*time.Second, g.milliseconds(100, 400)
	all[1].timeout = time.Second
	return all
}

func (g generator) user() string { return pick(g, "alice", "bob", "carol") }

func (g generator) milliseconds(least, most int) time.Duration {
	return time.Duration(least+g.IntN(most-least)) * time.Millisecond
}

func pick[T any](g generator, choices ...T) T { return choices[g.IntN(len(choices))] }
