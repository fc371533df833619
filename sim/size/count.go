package size

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// count tells which searches of a file's traces a limit throttles, without simulating them. It takes
// each logged duration as fixed. It also lists the senders of all loads, generated ones included.
//
// One pass serves all limits. Number the permits of a bucket, and let each search acquire the
// lowest free one, its slot. What happens to the first n permits does not depend on whether there
// are more, so node_limit n admits exactly the searches whose slot is at most n.
type count struct {
	senders  []sender
	buckets  []bucket
	searches []tracedSearch // They are sorted by start.
	accounts int            // This is the number of different [sender].account values.
	maxSlot  int            // A node_limit of this size throttles nothing.
}

// bucket holds the permits of one account on one coordinator.
type bucket struct {
	account int32
	node    string
}

// tracedSearch is one row of a trace. It holds indices instead of values, since there can be many millions.
type tracedSearch struct {
	sender, row, bucket int32
	slot                int32 // This is the smallest node_limit that admits the search, or 0 if no limit applies.
	inFlight            int32 // Without a limit, its bucket has this many searches once it has started.
}

// countOf counts the traces of a filled file. down names a node whose clients go elsewhere, or is "".
func countOf(f *scenario.File, seed uint64, down string) *count {
	c, total := &count{}, 0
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

// collect finds the sender and the bucket of each search.
func (c *count) collect(f *scenario.File, seed uint64, down string) {
	accounts, nodes, buckets := numbering[[2]string]{}, numbering[string]{}, numbering[[2]int32]{}
	tagger, principalOf, shards := f.Tagger(), principals(f), map[string]int{}
	for i := range f.Load {
		spec, row := &f.Load[i], int32(0)
		plan := load.NewPlan(f, spec, seed)
		plan.Avoid(down)
		byUser := map[string][]int32{} // Scanning a user's few senders is faster than hashing four names.
		for t := range f.Senders(spec) {
			group := cmp.Or(t.Group, tagger.Group(t.User, t.Roles, t.Index))
			principal, ids := principalOf(group, t.User, t.Roles), byUser[t.User]
			at := slices.IndexFunc(ids, func(id int32) bool { return c.senders[id].group == group && c.senders[id].principal == principal })
			if at < 0 {
				at, ids = len(ids), append(ids, int32(len(c.senders)))
				byUser[t.User] = ids
				c.senders = append(c.senders, sender{
					origin: origin{spec.Name, group, t.User}, principal: principal, account: accounts.of([2]string{group, principal}),
					spec: spec, rows: f.Trace(spec.Name),
				})
			}
			n, known := shards[t.Index]
			if !known {
				n = f.Cluster.Shards(t.Index)
				shards[t.Index] = n
			}
			from := &c.senders[ids[at]]
			from.include(reach{1, min(1, len(t.User)), min(1, len(t.Roles)), min(1, n)})
			if spec.Trace == "" {
				continue
			}
			if t.Duration <= 0 {
				from.untimed = true
			}
			node := plan.Node(uint64(row), 1)
			id := buckets.of([2]int32{from.account, nodes.of(node)})
			if int(id) == len(c.buckets) {
				c.buckets = append(c.buckets, bucket{from.account, node})
			}
			c.searches = append(c.searches, tracedSearch{sender: ids[at], row: row, bucket: id})
			row++
		}
	}
	c.accounts = len(accounts)
}

// numbering gives keys the numbers from 0, in order of appearance.
type numbering[K comparable] map[K]int32

func (n numbering[K]) of(key K) int32 {
	id, known := n[key]
	if !known {
		id = int32(len(n))
		n[key] = id
	}
	return id
}

// principals returns a function that tells what a search in a group is charged to.
func principals(f *scenario.File) func(group, user string, roles []string) string {
	switches, _ := f.NodeSwitches() // checkProfile reports the error.
	by := map[string]cluster.Attribute{}
	for _, g := range f.Groups {
		by[g.Name] = g.By
	}
	return func(group, user string, roles []string) string {
		switch by[group] {
		case cluster.ByUsername:
			return user
		case cluster.ByRole:
			return switches.RoleChoice.Charged(roles)
		}
		return group
	}
}

// uncountable reports whether a load is generated, or its clients react to what a limit does.
func uncountable(l scenario.Load) bool { return l.Trace == "" || l.Retry != nil || l.CancelAfter > 0 }

func (c *count) start(s *tracedSearch) time.Duration {
	from := &c.senders[s.sender]
	return time.Duration(from.spec.From) + from.rows[s.row].At
}

// span returns when a search starts and ends. If the duration has to be guessed, the count is marked
// as inexact, and then it only serves to find the busiest period.
func (c *count) span(s *tracedSearch) (start, end time.Duration) {
	const guess = time.Second
	row := &c.senders[s.sender].rows[s.row]
	start = c.start(s)
	return start, start + cmp.Or(row.Duration, max(0, row.ServiceTime), guess)
}

// assignSlots replays the searches without a limit, and gives each the lowest free permit of its bucket.
func (c *count) assignSlots() {
	type permits struct{ held, free minheap.Heap[int32] } // held is ordered by release time, and free by number.
	all := make([]permits, len(c.buckets))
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

// limits maps the name of each group with an enforced limit to that limit.
type limits map[string]limit

type limit struct {
	node, shared int
	sized        bool // The question varies this limit.
}

// limitsOf returns the limits of a filled file.
func (q *Question) limitsOf(f *scenario.File) limits {
	all := limits{}
	for _, g := range f.Groups {
		if (g.NodeLimit > 0 || g.SharedLimit > 0) && g.ResiliencyMode != cluster.Monitor && modeOf(f) == cluster.Enabled {
			all[g.Name] = limit{max(0, int(g.NodeLimit)), max(0, int(g.SharedLimit)), q.sizesGroup(g.Name)}
		}
	}
	return all
}

// at returns the limits with another node_limit for the groups that are being sized.
func (l limits) at(nodeLimit int) limits {
	changed := limits{}
	for group, one := range l {
		if one.sized {
			one.node = nodeLimit
		}
		changed[group] = one
	}
	return changed
}

// throttled yields the searches of a subject that get no permit, in order of time.
func (c *count) throttled(of *subject, l limits) iter.Seq[*tracedSearch] {
	return func(yield func(*tracedSearch) bool) {
		node, shared, selected := make([]int32, len(c.senders)), make([]int, len(c.senders)), c.selection(of)
		for i := range c.senders {
			node[i] = math.MaxInt32
			if one, limited := l[c.senders[i].group]; limited {
				node[i], shared[i] = int32(min(one.node, math.MaxInt32)), one.shared
			}
		}
		held := make([]minheap.Heap[struct{}], c.accounts) // These are the shared permits of each account.
		for i := range c.searches {
			s := &c.searches[i]
			if s.slot <= node[s.sender] || shared[s.sender] > 0 && c.acquire(&held[c.senders[s.sender].account], shared[s.sender], s) {
				continue
			}
			if selected[s.sender] && !yield(s) {
				return
			}
		}
	}
}

// acquire gives a search a shared permit, if one is free.
func (c *count) acquire(held *minheap.Heap[struct{}], limit int, s *tracedSearch) bool {
	start, end := c.span(s)
	for len(*held) > 0 && (*held)[0].At <= start {
		held.Pop()
	}
	if len(*held) == limit {
		return false
	}
	held.Push(end, 0, struct{}{})
	return true
}

// tally returns the sent and throttled searches of a subject, in total and by user.
func (c *count) tally(of *subject, l limits) (total result.Searches, users map[string]result.Searches) {
	return c.sum(of, c.throttledBySender(l))
}

// throttledBySender returns how many searches of each sender get no permit.
func (c *count) throttledBySender(l limits) []int {
	throttled := make([]int, len(c.senders))
	for s := range c.throttled(&subject{}, l) {
		throttled[s.sender]++
	}
	return throttled
}

// sum adds up the result of [count.throttledBySender] for a subject, in total and by user.
func (c *count) sum(of *subject, throttled []int) (total result.Searches, users map[string]result.Searches) {
	users = map[string]result.Searches{}
	for i := range c.senders {
		if from := &c.senders[i]; of.selects(from.origin) {
			one := result.Searches{Sent: from.all, Served: from.all - throttled[i], Refused: throttled[i]}
			total = result.Together([]result.Searches{total, one})
			users[from.user] = result.Together([]result.Searches{users[from.user], one})
		}
	}
	delete(users, "")
	return total, users
}

// inexact reports whether the count cannot tell how much of a subject is throttled. Other
// senders in the same groups matter too, because they can hold the permits.
func (c *count) inexact(of *subject) bool {
	groups := map[string]bool{}
	for i := range c.senders {
		if from := &c.senders[i]; from.group != "" && of.selects(from.origin) {
			groups[from.group] = true
		}
	}
	return slices.ContainsFunc(c.senders, func(from sender) bool {
		return (from.untimed || uncountable(*from.spec)) && (groups[from.group] || of.selects(from.origin))
	})
}
