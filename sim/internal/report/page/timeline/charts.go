package timeline

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
)

// Bucket has the values for the chart of a bucket's permits. Depending on the group's "by", a bucket belongs to a
// user, a role or the whole group. It is either local to one node, or shared by all nodes.
type Bucket struct {
	Title  string `json:"title"`
	Shared bool   `json:"shared,omitempty"`
	// Throttled counts the throttled attempts whose last request for a permit went to this bucket.
	Throttled int     `json:"throttled"`
	Limit     []Point `json:"limit"` // 0 stands for no limit in force.
	// Monitored is like Limit, for a limit that is only monitored. It is nil if there never is one.
	Monitored []Point `json:"monitored,omitempty"`
	Held      []Point `json:"-"` // the permits that a node counts
	// WithUncounted adds to Held the permits of running searches that no owner counts any longer. Its value is 0
	// while there are no such permits, and it is nil if there never are any. See [sharedHold].
	WithUncounted []Point `json:"-"`
	Waiting       []Point `json:"-"` // the searches in the bucket's request queue; nil if none ever waits

	// [Run.SortIntoBins] sets the following fields. Peaks has the highest value of Held in each bin, and Uncounted how
	// far that of WithUncounted lies above it. Peak and PeakWithUncounted are the highest values of the whole run.
	Peaks             []BinValue `json:"peaks"`
	Uncounted         []BinValue `json:"uncounted,omitzero"`
	WaitingPeaks      []BinValue `json:"waiting,omitzero"` // the highest value of Waiting in each bin
	Peak              int        `json:"peak"`
	PeakWithUncounted int        `json:"peak_with_uncounted,omitempty"`

	place      int
	node       string // "" for a shared bucket
	group, who string
	by         cluster.Attribute
	causes     map[string]int
}

// Point is a time in nanoseconds, and the value from then on.
type Point [2]int64

func pointAt(at time.Duration, value int) Point { return Point{int64(at), int64(value)} }

// withValue appends a point, unless the last one has the same value.
func withValue(points []Point, at time.Duration, value int) []Point {
	if len(points) > 0 && points[len(points)-1][1] == int64(value) {
		return points
	}
	return append(points, pointAt(at, value))
}

// charts collects the values of all buckets in which a search has requested a permit.
type charts struct {
	nodes     *nodestate.Tracker
	uncounted *uncountedPermits
	all       []*Bucket
	byKey     map[bucketKey]*Bucket
	// byNode has each node's own buckets by group, and the shared ones under "".
	byNode map[string]map[string]*groupCharts
}

// bucketKey identifies a bucket. Unlike a [nodestate.BucketID], it stays the same when the bucket's node restarts.
// The field node is "" for a shared bucket.
type bucketKey struct {
	node string
	hash uint64
}

// groupCharts has a group's buckets on one node, or the group's shared buckets. Their limits change together.
type groupCharts struct {
	buckets []*Bucket
	version uint64          // The buckets' limits are from this version of the cluster state.
	askers  map[string]bool // the nodes whose searches have requested permits of these buckets
}

func newCharts(nodes *nodestate.Tracker, uncounted *uncountedPermits) *charts {
	return &charts{
		nodes: nodes, uncounted: uncounted,
		all: []*Bucket{}, byKey: map[bucketKey]*Bucket{}, byNode: map[string]map[string]*groupCharts{},
	}
}

// followPermits records the numbers of permits that event i has changed. changed has the buckets that have gained
// or lost permits or waiters.
func (cs *charts) followPermits(i int, at time.Duration, changed []nodestate.BucketID) {
	for _, id := range changed {
		key := bucketKey{hash: id.Hash}
		if id.Process != nil {
			key.node = id.Process.Node
		}
		if b := cs.byKey[key]; b != nil {
			b.Held = append(b.Held, pointAt(at, len(cs.nodes.Permits(id))))
			if waiting := cs.nodes.Queue(id).Len(); waiting > 0 || b.Waiting != nil {
				b.Waiting = withValue(b.Waiting, at, waiting)
			}
		}
		if id.Process == nil {
			cs.followUncounted(id.Hash, at)
		}
	}
	for _, h := range cs.uncounted.changedBy(i) {
		cs.followUncounted(h.bucket, at)
	}
}

// followUncounted records the current value of a shared bucket's WithUncounted.
func (cs *charts) followUncounted(hash uint64, at time.Duration) {
	b := cs.byKey[bucketKey{hash: hash}]
	if b == nil {
		return
	}
	if uncounted := cs.uncounted.byBucket[hash]; uncounted > 0 {
		b.WithUncounted = withValue(b.WithUncounted, at, uncounted+len(cs.nodes.Permits(nodestate.SharedBucket(hash))))
	} else if b.WithUncounted != nil {
		b.WithUncounted = withValue(b.WithUncounted, at, 0)
	}
}

// observe reads an event that the tracker has just observed. c and a are the event's client and admission, and may
// be nil.
func (cs *charts) observe(e *history.Event, c *Client, a *narration.Admission) {
	switch step := probe.Step(e.Kind); {
	case step == probe.ApplierPublished:
		cs.followLimits(e, e.Node)
		cs.followLimits(e, "")
	case c == nil || a == nil:
	case step == probe.AcquireBegin:
		cs.request(e, e.Node, c)
	case step == probe.SharedAsk:
		cs.request(e, "", c)
	case step == probe.Rejected && a.Throttled() && len(c.Buckets) > 0:
		b := cs.all[c.Buckets[len(c.Buckets)-1]]
		b.Throttled++
		b.causes[a.Cause().Name]++
	}
}

// request records that a search has requested a permit of a node's own bucket, or of a shared one if node is "".
func (cs *charts) request(e *history.Event, node string, c *Client) {
	if cs.byNode[node] == nil {
		cs.byNode[node] = map[string]*groupCharts{}
	}
	group := cs.byNode[node][e.Group]
	if group == nil {
		group = &groupCharts{askers: map[string]bool{}}
		cs.byNode[node][e.Group] = group
	}
	group.askers[e.Node] = true

	key := bucketKey{node, e.Bucket}
	b := cs.byKey[key]
	if b == nil {
		b = &Bucket{
			Shared: node == "", place: len(cs.all), node: node, group: e.Group, who: e.Group,
			by: cluster.Attribute(e.Detail), causes: map[string]int{},
		}
		if b.by != cluster.ByGroup {
			b.who = cmp.Or(c.principal.under(e.Detail).charged, "unknown")
		}
		cs.all, cs.byKey[key], group.buckets = append(cs.all, b), b, append(group.buckets, b)
	}
	c.Buckets = append(c.Buckets, b.place)

	// Take the bucket's limit from this request for a permit. If the result has no record of the limits, such
	// requests are the only evidence that a limit has changed.
	if b.Limit == nil || e.Version >= group.version {
		group.version = max(group.version, e.Version)
		read, _ := cs.nodes.LimitAt(e.Group, e.Version) // An unknown limit is not monitored.
		b.setLimit(e.At, e.Limit, read.Monitored)
	}
}

// followLimits updates the limits in the charts when a node has published a cluster state. It updates the buckets
// of the node named node, or the shared buckets if that is "". A shared limit changes when the first node that has
// requested its permits publishes the change. A node that restarts publishes old states again, which are ignored.
func (cs *charts) followLimits(published *history.Event, node string) {
	for name, group := range cs.byNode[node] {
		if !group.askers[published.Node] || published.Version <= group.version {
			continue
		}
		limit, known := cs.nodes.Limit(cs.nodes.Process(published.Node), name)
		if !known {
			continue
		}
		group.version = published.Version
		for _, b := range group.buckets {
			switch {
			case b.by != limit.By:
				b.setLimit(published.At, 0, false)
			case b.Shared:
				b.setLimit(published.At, limit.SharedLimit, limit.Monitored)
			default:
				b.setLimit(published.At, limit.NodeLimit, limit.Monitored)
			}
		}
	}
}

func (b *Bucket) setLimit(at time.Duration, limit int, isMonitored bool) {
	inForce, monitored := limit, 0
	if isMonitored {
		inForce, monitored = 0, limit
	}
	b.Limit = withValue(b.Limit, at, inForce)
	if monitored > 0 || b.Monitored != nil {
		b.Monitored = withValue(b.Monitored, at, monitored)
	}
}

// finish gives the buckets their titles, and returns them. If a user or role has buckets in several groups, their
// titles also name the group.
func (cs *charts) finish() []*Bucket {
	firstGroups, inSeveral := map[string]string{}, map[string]bool{}
	for _, b := range cs.all {
		firstGroups[b.who] = cmp.Or(firstGroups[b.who], b.group)
		inSeveral[b.who] = inSeveral[b.who] || firstGroups[b.who] != b.group
	}
	for _, b := range cs.all {
		who := b.who
		if inSeveral[who] && b.by != cluster.ByGroup {
			who += " in " + b.group
		}
		b.Title = fmt.Sprintf("%s on %s: %s throttled", who, cmp.Or(b.node, "all nodes (shared limit)"), english.Count(b.Throttled, "attempt"))
		if b.Shared && b.Throttled > 0 {
			b.Title += " (" + describeCauses(b.causes) + ")"
		}
	}
	return cs.all
}

func describeCauses(counts map[string]int) string {
	var parts []string
	for _, cause := range outcome.Causes() {
		if n := counts[cause.Name]; n > 0 {
			parts = append(parts, english.Thousands(n)+" "+cause.Label)
		}
	}
	return strings.Join(parts, ", ")
}
