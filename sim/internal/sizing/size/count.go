package size

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// inFlightCount tells which logged searches a limit would throttle, without a simulation. It takes the
// logged start times and durations as fixed, and counts how the searches overlap. It also lists who
// sends searches to which group, even for loads that replay no log.
//
// One pass over the searches serves all limits. Number the permits of one user, role or group on one
// node from 1, and let each search acquire the lowest free one. That number is called the search's
// slot. What happens to the first n permits does not depend on whether there are more. So node_limit n
// admits exactly the searches whose slot is at most n.
type inFlightCount struct {
	senders  []sender
	searches []tracedSearch // searches has the logged searches of all loads, sorted by their start times.
	// accounts is the number of different accounts, which are numbered from 0. An account is whatever a limit
	// applies to: a user or a role within a group, or a whole group. See [sender].account.
	accounts int
	// buckets is the number of buckets, which are numbered from 0. A bucket holds the permits of one
	// user, role or group on one coordinator.
	buckets int
	nodes   numbering[string] // nodes has the coordinators that receive any of the logged searches.
	// everyBucket is only filled if some searches count on every node ([Question.countOnEveryNode]). It maps the
	// bucket of such a search to all buckets of its account. Slots do not apply to such a count.
	everyBucket map[int32][]int32
	// maxSlot is the most searches that are ever in flight in one bucket, so a node_limit of this size
	// throttles nothing.
	maxSlot int
}

// tracedSearch is one logged search. There can be many millions, so it holds only small numbers:
//
//   - sender says who sent the search. It is an index into [inFlightCount].senders.
//   - row is the search's index in its load's log.
//   - bucket identifies the permits that it uses: those of one user, role or group on one coordinator.
type tracedSearch struct {
	sender, row, bucket int32
	slot                int32 // slot is the smallest node_limit that admits the search, or 0 if no limit applies.
	// inFlight is how many searches that compete for the same permits, itself included, are in flight
	// when this one starts, if nothing is throttled.
	inFlight int32
}

// countOf works out how the logged searches of a scenario overlap, which tells what any limit would throttle. f
// must have its defaults filled in. Searches go to the coordinators that a simulation with this seed would choose,
// as far as that choice can be predicted (see [sender].sharesTurns). If down names a node, its searches go to other
// nodes.
func countOf(f *scenario.File, seed uint64, down string) *inFlightCount {
	c := &inFlightCount{}
	total := 0
	for _, l := range f.Load {
		total += len(f.Trace(l.Name))
	}
	c.searches = make([]tracedSearch, 0, total)
	c.collect(f, seed, down)
	if len(f.Load) > 1 {
		slices.SortStableFunc(c.searches, func(a, b tracedSearch) int { return cmp.Compare(c.start(&a), c.start(&b)) })
	}
	c.assignSlots()
	return c
}

// collect fills c.senders, which lists who sends searches through which load to which group. It also
// fills c.searches with the searches of each load that replays a log.
func (c *inFlightCount) collect(f *scenario.File, seed uint64, down string) {
	accounts, nodes, buckets := numbering[[2]string]{}, numbering[string]{}, numbering[[2]int32]{}
	tagger := f.Tagger()
	principalOf, charged := principals(f), newNameCache(f)
	shards, perUser := map[string]int{}, map[string]bool{}
	for _, g := range f.Groups {
		perUser[g.Name] = g.By == cluster.ByUsername
	}

	for i, plan := range load.NewPlans(f, seed, down) {
		spec := &f.Load[i]
		row := int32(0)
		// byUser maps a user to the positions of its entries in c.senders. Scanning those few entries
		// for each search is faster than a lookup in a map with a key of four strings.
		byUser := map[string][]int32{}
		for t := range f.Senders(spec) {
			group := cmp.Or(t.Group, tagger.Group(t.User, t.Roles, t.Index))
			names := charged.of(throttleby.NewPrincipal(t.User, t.Roles))
			principal := principalOf(group, names)

			ids := byUser[t.User]
			at := slices.IndexFunc(ids, func(id int32) bool {
				return c.senders[id].group == group && c.senders[id].principal == principal
			})
			if at < 0 {
				at = len(ids)
				ids = append(ids, int32(len(c.senders)))
				byUser[t.User] = ids
				c.senders = append(c.senders, sender{
					origin:    origin{spec.Name, group, t.User},
					principal: principal,
					account:   accounts.of([2]string{group, principal}),
					perUser:   perUser[group],
					spec:      spec,
					rows:      f.Trace(spec.Name),

					sharesTurns: !plan.Predictable(),
				})
			}

			n, known := shards[t.Index]
			if !known {
				n = f.Cluster.Shards(t.Index)
				shards[t.Index] = n
			}
			from := &c.senders[ids[at]]
			from.add(oneSearch(names, n))

			if spec.Trace == "" {
				continue
			}
			if t.Duration <= 0 {
				from.lacksDurations = true
			}
			node := plan.Node(uint64(row), 1)
			if plan.CountsOnEveryNode(uint64(row)) {
				node = anyNode
			}
			bucket := buckets.of([2]int32{from.account, nodes.of(node)})
			c.searches = append(c.searches, tracedSearch{sender: ids[at], row: row, bucket: bucket})
			row++
		}
	}

	c.accounts, c.buckets, c.nodes = len(accounts), len(buckets), nodes
	if unknown, ok := nodes[anyNode]; ok {
		c.everyBucket = map[int32][]int32{}
		for key, bucket := range buckets {
			if everywhere, ok := buckets[[2]int32{key[0], unknown}]; ok {
				c.everyBucket[everywhere] = append(c.everyBucket[everywhere], bucket)
			}
		}
	}
}

// numbering assigns consecutive numbers to keys, starting at 0, in the order in which it first sees them.
type numbering[K comparable] map[K]int32

func (n numbering[K]) of(key K) int32 {
	id, known := n[key]
	if !known {
		id = int32(len(n))
		n[key] = id
	}
	return id
}

// principals returns a function that tells whose permits a search uses. Depending on the group's "by"
// setting, that is the search's user, one of its roles, or the group as a whole.
func principals(f *scenario.File) func(group string, names chargedNames) string {
	attributes := throttleby.Keys[cluster.Attribute]()
	by := map[string]cluster.Attribute{}
	for _, g := range f.Groups {
		by[g.Name] = g.By
	}
	return func(group string, names chargedNames) string {
		if i := slices.Index(attributes, by[group]); i >= 0 {
			return names[i]
		}
		return group
	}
}

// uncountable reports whether it takes a simulation to tell which searches of a load a limit throttles.
// Without one, that can only be calculated from a log's start times and durations ([inFlightCount]).
// The calculation is impossible if the load has no log, or if its clients retry or give up.
func uncountable(l scenario.Load) bool { return l.Trace == "" || l.Retry != nil || l.CancelAfter > 0 }

func (c *inFlightCount) start(s *tracedSearch) time.Duration {
	from := &c.senders[s.sender]
	return time.Duration(from.spec.From) + from.rows[s.row].At
}

// span returns when a logged search starts and ends. If the log gives no duration, span uses the
// search's service time on the shards. If that is unknown too, it guesses one second.
//
// These substitutes are good enough to find the busiest period of the log. They never decide whether a
// limit passes; see [inFlightCount.cannotCount].
func (c *inFlightCount) span(s *tracedSearch) (start, end time.Duration) {
	const guess = time.Second
	row := &c.senders[s.sender].rows[s.row]
	start = c.start(s)
	return start, start + cmp.Or(row.Duration, max(0, row.ServiceTime), guess)
}

// assignSlots finds the smallest node_limit that admits each search, and stores it as the search's slot.
// It replays the searches in order of time without a limit. Permits are numbered from 1, and each search
// acquires the lowest free one of its bucket (its user, role or group on its node).
//
// Each bucket has two heaps of permit numbers: the held ones by release time, and the free ones by
// number. If none is free, a new permit is added.
func (c *inFlightCount) assignSlots() {
	type permits struct{ held, free minheap.Heap[int32] }
	all := make([]permits, c.buckets)
	for i := range c.searches {
		s := &c.searches[i]
		if c.senders[s.sender].principal == "" {
			continue
		}
		p := &all[s.bucket]
		start, end := c.span(s)
		for len(p.held) > 0 && p.held[0].At <= start {
			slot := p.held.Pop().Value
			p.free.Push(0, uint64(slot), slot)
		}
		s.inFlight = int32(len(p.held) + 1)
		s.slot = s.inFlight
		if len(p.free) > 0 {
			s.slot = p.free.Pop().Value
		}
		p.held.Push(end, 0, s.slot)
		c.maxSlot = max(c.maxSlot, int(s.slot))
	}
}

// limits maps the name of each workload group whose limit is enforced to that limit.
type limits map[string]limit

// limit holds a group's node_limit and shared_limit. One that is not set is 0.
type limit struct {
	node, shared int
	sized        bool // This limit is being sized, as opposed to fixed by the scenario.
}

// limitsOf returns the enforced limits of a scenario, which must have its defaults filled in.
func (q *Question) limitsOf(f *scenario.File) limits {
	all := limits{}
	for _, g := range f.Groups {
		hasLimit := g.NodeLimit > 0 || g.SharedLimit > 0
		if hasLimit && g.ResiliencyMode != cluster.Monitor && modeOf(f) == cluster.Enabled {
			all[g.Name] = limit{max(0, int(g.NodeLimit)), max(0, int(g.SharedLimit)), q.sizesGroup(g.Name)}
		}
	}
	return all
}

// withNodeLimit returns a copy of the limits in which each group that is being sized has the given node_limit.
func (l limits) withNodeLimit(nodeLimit int) limits {
	changed := limits{}
	for group, one := range l {
		if one.sized {
			one.node = nodeLimit
		}
		changed[group] = one
	}
	return changed
}

// eachThrottled calls visit for each logged search that the limits l throttle, in order of time. The
// filter "of" selects which searches are visited. The others still use up permits.
//
// Whether the node_limit admits a search was worked out beforehand ([inFlightCount.assignSlots]), unless some
// searches count on every node. If the node_limit does not admit a search, it tries to acquire a shared permit, as
// in the real throttle.
func (c *inFlightCount) eachThrottled(of *subject, l limits, visit func(*tracedSearch)) {
	node := make([]int32, len(c.senders))
	shared := make([]int, len(c.senders))
	selected := c.selectedSenders(of)
	for i := range c.senders {
		node[i] = math.MaxInt32
		if one, limited := l[c.senders[i].group]; limited {
			node[i], shared[i] = int32(min(one.node, math.MaxInt32)), one.shared
		}
	}
	sharedPermits, nodePermits := make([]heldPermits, c.accounts), make([]heldPermits, c.buckets)
	for i := range c.searches {
		s := &c.searches[i]
		admitted := s.slot <= node[s.sender]
		if c.everyBucket != nil && s.slot > 0 {
			buckets := c.everyBucket[s.bucket]
			if buckets == nil {
				buckets = []int32{s.bucket}
			}
			admitted = c.acquire(s, int(node[s.sender]), nodePermits, buckets...)
		}
		if !admitted && shared[s.sender] > 0 {
			admitted = c.acquire(s, shared[s.sender], sharedPermits, c.senders[s.sender].account)
		}
		if !admitted && selected[s.sender] && of.period.covers(c.start(s)) {
			visit(s)
		}
	}
}

// acquire gives a search a permit in each of the given entries of held, unless one of those has reached the limit.
func (c *inFlightCount) acquire(s *tracedSearch, limit int, held []heldPermits, entries ...int32) bool {
	start, end := c.span(s)
	if slices.ContainsFunc(entries, func(i int32) bool { return held[i].countAt(start) >= limit }) {
		return false
	}
	for _, i := range entries {
		held[i].holdUntil(end)
	}
	return true
}

// tally counts how many logged searches were sent, and how many of them the limits l throttle. It
// counts only those that the filter "of" selects.
//
// It returns the total, and the counts for each user. A user's counts are split by load, group and
// role.
func (c *inFlightCount) tally(of *subject, l limits) (total result.Searches, users map[string][]result.Searches) {
	if !of.period.isSet() {
		return c.sum(of, c.throttledBySender(l))
	}
	// [inFlightCount.sum] reads the number of searches sent from c.senders, which covers the whole log. So call it
	// on a copy whose senders count only the searches of the period.
	within := inFlightCount{senders: slices.Clone(c.senders)}
	throttled := make([]int, len(c.senders))
	for i := range within.senders {
		within.senders[i].all = 0
	}
	for i := range c.searches {
		if s := &c.searches[i]; of.period.covers(c.start(s)) {
			within.senders[s.sender].all++
		}
	}
	c.eachThrottled(of, l, func(s *tracedSearch) { throttled[s.sender]++ })
	return within.sum(of, throttled)
}

// throttledBySender returns how many logged searches the limits throttle for each entry of c.senders, in
// the same order.
func (c *inFlightCount) throttledBySender(l limits) []int {
	throttled := make([]int, len(c.senders))
	c.eachThrottled(&subject{}, l, func(s *tracedSearch) { throttled[s.sender]++ })
	return throttled
}

// sum adds up how many searches were sent and throttled, counting only those that the filter "of" selects, at any
// time. It returns the total, and the counts for each user. throttled has the number of throttled searches for each
// entry of c.senders, as [inFlightCount.throttledBySender] returns it.
func (c *inFlightCount) sum(of *subject, throttled []int) (total result.Searches, users map[string][]result.Searches) {
	users = map[string][]result.Searches{}
	for i := range c.senders {
		if from := &c.senders[i]; of.selects(from.origin) {
			one := result.Searches{Sent: from.all, Served: from.all - throttled[i], Refused: throttled[i]}
			total = result.Together([]result.Searches{total, one})
			users[from.user] = append(users[from.user], one)
		}
	}
	delete(users, "")
	return total, users
}

// cannotCount reports whether it takes a simulation to tell how many searches are throttled, among those that the
// filter "of" selects. A single search makes a simulation necessary in any of these cases:
//
//   - It has no logged duration.
//   - Its client retries or gives up.
//   - Its coordinator depends on what happens to other requests; see [sender].sharesTurns.
//
// Unselected searches in the same groups are checked too, because they can compete for the same
// permits.
func (c *inFlightCount) cannotCount(of *subject) bool {
	groups := map[string]bool{}
	for i := range c.senders {
		if from := &c.senders[i]; from.group != "" && of.selects(from.origin) {
			groups[from.group] = true
		}
	}
	return slices.ContainsFunc(c.senders, func(from sender) bool {
		return (from.lacksDurations || from.sharesTurns || uncountable(*from.spec)) && (groups[from.group] || of.selects(from.origin))
	})
}
