package holders

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// exactUpTo sets how often a 429 is inspected, to find what the permits' holders are waiting for. If
	// inspections are cheap, a tally inspects every 429 until it has counted 64 of them. Around the 640th 429, one
	// in ten is inspected, and its findings count ten times. A million 429s thus take about 700 inspections.
	exactUpTo = 64
	// costPerPermit is the estimated cost of inspecting one permit, relative to a cost of 1 for each wait that
	// [Cluster.Waits] visits. The more an [inspection] costs, the more 429s are skipped before the next; see
	// [tally.dueWeight]. For example, inspecting 256 permits costs at least 1280, or 20 times [exactUpTo], so at
	// most one 429 in 20 is inspected.
	costPerPermit = 5
	// maxPrincipals bounds the users or roles that a tally counts by name. If 5000 users are throttled,
	// only the first 100 seen are counted. Those who are throttled most tend to be among them.
	maxPrincipals = 100
	// minorPerMajor decides whether an explanation names a fault. For example, a delay of 50 ms does not explain a
	// permit that was held for 2 s. Such a wait is minor: it takes less than 15% of the time for which its permit
	// is held. [stall.isMinor] has the exact rule, and all other waits are major. If a fault's minor waits
	// outnumber its major waits by more than 3 to 1, all of them are reported as ordinary work.
	minorPerMajor = 3
)

// topic is what one explanation is about: the 429s of one group that had the same limits, and the same reply from
// the shared bucket's owner.
type topic struct {
	group string // This is the group's ID, until [Tracker.Explain] replaces it with the name.
	by    cluster.Attribute
	reply string // This is the reply of the shared bucket's owner, or "" if no shared permit was requested.
	// These are the limits that the coordinator applied. Each is 0 unless its bucket was full.
	nodeLimit, sharedLimit int
	leaked                 bool // The coordinator's bucket was full only because of [leaks].
	queueFull, groupFull   bool // The request queue had no room either; see [probe.Values].
	// queued is set for searches that have waited in a request queue instead of getting 429. Their tally counts each
	// wait as if it were a 429.
	queued bool
}

type tallyKey struct {
	segment time.Duration
	topic
	// coordinator is set only if a throttled search can run anyway; see [Config.MaySwallow]. Each node then has its
	// own tallies, so that the explanations can leave out a node's tally if all of its throttled searches ran. With
	// one tally for all nodes, the holders on that node would be blamed for the 429s of other nodes.
	coordinator string
}

// counts has a number for each of some names.
type counts map[string]int

func (c counts) add(other counts) {
	for name, n := range other {
		c[name] += n
	}
}

func (c counts) total() (sum int) {
	for _, n := range c {
		sum += n
	}
	return sum
}

// ranked returns the names, from the highest number to the lowest.
func (c counts) ranked() []string {
	return slices.SortedFunc(maps.Keys(c), func(a, b string) int { return cmp.Or(c[b]-c[a], strings.Compare(a, b)) })
}

// top returns the name with the highest number, or "" if there is none.
func (c counts) top() string {
	if len(c) == 0 {
		return ""
	}
	return c.ranked()[0]
}

// tally has the sums from which the explanation of some 429s is built. During a run, there is one tally for each
// [tallyKey]. The sums are integers, so that the order of additions does not affect the result.
type tally struct {
	throttled int
	swallowed int    // throttled searches that ran anyway, and got no 429
	metFault  int    // waits in a request queue during which a fault began
	times     spans  // These are the times of the 429s.
	nodes     counts // number of 429s by coordinator, if that node's own bucket was full
	owners    counts
	holders   map[string]*holderTally
	// hadRoom is set if a node throttled a search although its own bucket had a free permit. The holders cannot show
	// that. They are counted when the 429 is reported, and may have ended by then, or not have been reported yet.
	hadRoom bool

	// The remaining fields are updated only by inspections. An inspection counts in principals, obstacles,
	// outdated and room once for each 429 that it stands for; see [inspection.weight].
	inspections   int
	lastInspected int // This was the value of throttled at the last inspection.
	lastCost      int // This was the cost of the last inspection; see [costPerPermit].
	principals    counts
	obstacles     counts // number of 429s, by the reason why the owner did not respond
	outdated      counts // number of 429s, by the description of their outdated limit
	room          roomTally
}

// holderTally is the part of a [tally] for one holder, which is a load or a step. Its counts are sums over the
// 429s: a permit that is held at ten 429s counts ten times.
type holderTally struct {
	permits, retries int
	failovers        counts // See [share.failovers].
	longest          time.Duration

	// These fields are filled by each [inspection]. inspected counts the permits that were inspected, and abandoned
	// those among them whose clients had disconnected. A permit counts once for each 429 that the inspection stands
	// for; see [inspection.weight]. [permit.reportAge] later updates the entries of waits too.
	inspected, abandoned int
	waits                map[reason]*waitTally
}

// waitTally has the sums for the permits of one holder that waited for the same reason.
type waitTally struct {
	permits  int
	longest  time.Duration
	cutShort bool // See [result.Wait.CutShort].
	nodes    counts
	threads  counts // For a queue, these are the busy threads of its nodes, by holder.
	// minor counts the permits for which this wait turned out to be a small part of the time that they were held,
	// and major counts the others; see [stall.isMinor].
	minor, major int
}

func newTally() *tally {
	return &tally{
		nodes: counts{}, owners: counts{}, holders: map[string]*holderTally{},
		principals: counts{}, obstacles: counts{}, outdated: counts{},
		room: roomTally{byNode: counts{}},
	}
}

func (t *tally) holder(name string) *holderTally {
	h := t.holders[name]
	if h == nil {
		h = &holderTally{failovers: counts{}, waits: map[reason]*waitTally{}}
		t.holders[name] = h
	}
	return h
}

func (h *holderTally) wait(r reason) *waitTally {
	w := h.waits[r]
	if w == nil {
		w = &waitTally{nodes: counts{}, threads: counts{}}
		h.waits[r] = w
	}
	return w
}

// addShares counts the holders of a bucket at the moment of a 429.
func (t *tally) addShares(shares []*share, now time.Time) {
	for _, s := range shares {
		s.countFor(t.holder(s.holder), now)
	}
}

// dueWeight decides whether the tally's latest 429 is inspected. If so, it returns the number of 429s since the
// previous inspection, including this one. Otherwise it returns 0.
//
// The gap between inspections grows with the tally's number of 429s; see [exactUpTo]. It also grows with the run's
// number of tallies, or else a run with thousands of changes would inspect every 429. And it grows with the cost
// of the last inspection, so that a high limit or a long queue does not raise the average cost of a 429.
func (t *tally) dueWeight(tallies int) int {
	gap := t.throttled - t.lastInspected
	if t.inspections > 0 && gap*exactUpTo < max(t.throttled, tallies, t.lastCost) {
		return 0
	}
	t.inspections++
	t.lastInspected = t.throttled
	return gap
}

func (t *tally) addPrincipal(name string, weight int) {
	if name != "" && (len(t.principals) < maxPrincipals || t.principals[name] > 0) {
		t.principals[name] += weight
	}
}

// awayNodes returns the coordinators that did not respond, so that the holder's searches were retried on other
// nodes. It returns nil unless such retries had a [notable] fraction of the holder's permits.
func (h *holderTally) awayNodes() []string {
	if ratio(h.failovers.total(), h.permits) < notable {
		return nil
	}
	return mainNodes(h.failovers)
}

func (h *holderTally) addWait(f finding, weight int, age time.Duration) {
	w := h.wait(f.reason)
	w.permits += weight
	w.longest = max(w.longest, age)
	for _, node := range f.nodes {
		w.nodes[node] += weight
	}
}

// addThreads is called for a permit whose search waits in the search queues of nodes. It adds the busy threads of
// those nodes to w.threads. byNode has the busy threads by node, and then by holder.
func (w *waitTally) addThreads(nodes []string, byNode map[string]counts, weight int) {
	for _, node := range nodes {
		for holder, threads := range byNode[node] {
			w.threads[holder] += threads * weight
		}
	}
}

// add adds the sums of another tally.
func (t *tally) add(other *tally) {
	t.throttled += other.throttled
	t.swallowed += other.swallowed
	t.metFault += other.metFault
	t.hadRoom = t.hadRoom || other.hadRoom
	t.times = append(t.times, other.times...)
	t.lastInspected += other.lastInspected
	t.inspections += other.inspections
	t.nodes.add(other.nodes)
	t.owners.add(other.owners)
	t.principals.add(other.principals)
	t.obstacles.add(other.obstacles)
	t.outdated.add(other.outdated)
	t.room.add(other.room)
	for name, h := range other.holders {
		t.holder(name).add(h)
	}
}

// add adds the sums of another holder's tally. A fault whose waits were mostly minor is added as ordinary work;
// see [minorPerMajor]. An inspection cannot decide that, since it does not know how long the permit will be held.
// For example, it may happen just while the request of a long search crosses a slightly slow link.
func (h *holderTally) add(other *holderTally) {
	h.permits += other.permits
	h.retries += other.retries
	h.failovers.add(other.failovers)
	h.longest = max(h.longest, other.longest)
	h.inspected += other.inspected
	h.abandoned += other.abandoned
	for r, w := range other.waits {
		negligible := w.minor > minorPerMajor*w.major
		if negligible {
			r = reason{kind: result.WaitWork}
		}
		sum := h.wait(r)
		sum.permits += w.permits
		sum.longest = max(sum.longest, w.longest)
		if negligible {
			continue
		}
		sum.threads.add(w.threads)
		sum.cutShort = sum.cutShort || w.cutShort
		sum.nodes.add(w.nodes)
	}
}
