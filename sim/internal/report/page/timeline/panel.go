package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// maxListed is how many groups, buckets or holders are named before "and N more".
const maxListed = 4

// Panel is the state of some nodes after a row. In its parts, a field whose name ends in Changed is set if the row
// has changed the value in the field before it. In [Holders], that value is the whole list of holders.
type Panel []Node

// Node is the state of one node.
type Node struct {
	Name    string  `json:"name"`
	State   string  `json:"state"` // such as "has state v7"
	Changed bool    `json:"changed,omitempty"`
	Groups  []Group `json:"groups,omitempty"`
}

// Group is the state of a group on a node.
type Group struct {
	Name             string `json:"name"`
	Counters         bool   `json:"counters,omitempty"`
	CountersChanged  bool   `json:"counters_changed,omitempty"`
	Throttled        int    `json:"throttled,omitempty"`
	ThrottledChanged bool   `json:"throttled_changed,omitempty"`
	OfOtherGroups    int    `json:"of_other_groups,omitempty"` // the part of Throttled that counts other groups' searches
	// Buckets has at least one entry, so that the panel can show the limit. If no permit is held, that entry has
	// no Names.
	Buckets     []Holders `json:"buckets"`
	MoreBuckets int       `json:"more_buckets,omitempty"`
}

// Holders are the searches that hold the permits of a bucket.
type Holders struct {
	Names   []string `json:"names,omitempty"`
	More    int      `json:"more,omitempty"`
	Changed bool     `json:"changed,omitempty"`
	Limit   string   `json:"limit"` // such as "limit 2 per username"
	// Waiting has the searches in the bucket's request queue, or is nil. Its Limit is "".
	Waiting *Holders `json:"waiting,omitempty"`
}

// panels follows the nodes through all events, and describes them on request.
type panels struct {
	nodes     *nodestate.Tracker
	uncounted *uncountedPermits
	// by has the attribute that each bucket was created for, such as "username", by the bucket's hash. That can
	// differ from the group's current setting, because a search keeps its permit in the old bucket when the
	// setting changes.
	by map[uint64]cluster.Attribute
	// firstState is the text for version 0 of the cluster state, such as "an empty state".
	firstState       string
	firstLimitIsLate bool // See [wlm.GateListener].
}

func newPanels(r *result.Result, limits nodestate.RecordedLimits, uncounted *uncountedPermits, firstState string) *panels {
	return &panels{
		firstLimitIsLate: r.NodeSwitches().Gate == wlm.GateListener,
		nodes:            nodestate.New(limits), uncounted: uncounted, by: map[uint64]cluster.Attribute{}, firstState: firstState}
}

// observe reads event i.
func (p *panels) observe(i int, e *history.Event) nodestate.Effect {
	if e.Kind == string(probe.AcquireBegin) || e.Kind == string(probe.SharedAsk) {
		p.by[e.Bucket] = cluster.Attribute(e.Detail)
	}
	effect := p.nodes.Observe(e)
	p.uncounted.advance(i, p.nodes.Now())
	return effect
}

// focus says what a panel must point out.
type focus struct {
	since nodestate.Moment // Changes after this moment are marked.
	// local and shared are the hashes of the buckets that the row's search has used, or 0. The panel lists those
	// buckets even if it already has [maxListed] others.
	local, shared uint64
}

// node describes a node and some of its groups.
func (p *panels) node(name string, groups []string, f focus) Node {
	process := p.nodes.Process(name)
	n := Node{Name: name, Changed: process.Changed > f.since}
	switch {
	case process.Down:
		n.State = "is down, and has no state"
	case !process.Published:
		n.State = "has no state yet"
	case process.Version == 0:
		n.State = "has " + p.firstState
	default:
		n.State = "has state v" + strconv.FormatUint(process.Version, 10)
	}
	for _, group := range groups {
		n.Groups = append(n.Groups, p.group(process, group, f))
	}
	return n
}

func (p *panels) group(process *nodestate.Process, name string, f focus) Group {
	c := process.Counters(name)
	g := Group{
		Name: name, Counters: c.Exist, CountersChanged: c.ExistChanged > f.since,
		Throttled: c.Throttled, ThrottledChanged: c.ThrottledChanged > f.since, OfOtherGroups: c.OfOtherGroups,
	}

	limit, known := p.nodes.Limit(process, name)
	isLate := p.firstLimitIsLate && process.FirstLimitIsUnseen && limit.NodeLimit+limit.SharedLimit > 0
	if isLate {
		limit = result.GroupLimit{Group: name}
	}
	all, count, changed := p.nodes.Buckets(process, name)
	uncounted := p.uncountedHolders(name, f.since)
	if count == 0 {
		only := Holders{Changed: changed > f.since || uncounted.Changed, Limit: describeLimits(limit, known)}
		if isLate {
			only.Limit += " until a listener has seen the first limit"
		}
		if uncounted.Names != nil {
			only.Names, only.More, only.Limit = uncounted.Names, uncounted.More, uncounted.Limit+"; "+only.Limit
		}
		g.Buckets = []Holders{only}
		return g
	}

	var listed []*nodestate.Bucket
	for b := range all {
		if len(listed) == maxListed {
			break
		}
		listed = append(listed, b)
	}
	for _, id := range []nodestate.BucketID{process.Bucket(f.local), nodestate.SharedBucket(f.shared)} {
		if b := p.nodes.Bucket(id); b != nil && b.Group == name && !slices.Contains(listed, b) {
			listed = append(listed, b)
		}
	}
	for _, b := range listed {
		h := holdersOf(b, f.since)
		h.Limit = describeLimitOf(b, p.by[b.Hash], limit, known)
		if q := p.nodes.Queue(b.BucketID); q != nil {
			h.Waiting = &Holders{Names: q.Oldest(maxListed), More: max(0, q.Len()-maxListed), Changed: q.Changed > f.since}
		}
		g.Buckets = append(g.Buckets, h)
	}
	if uncounted.Names != nil {
		g.Buckets = append(g.Buckets, uncounted)
	}
	g.MoreBuckets = count - len(listed)
	return g
}

// uncountedHolders returns the running searches of a group whose shared permits no owner counts any longer.
func (p *panels) uncountedHolders(group string, since nodestate.Moment) Holders {
	holds := p.uncounted.byGroup[group]
	named := min(len(holds), maxListed)
	h := Holders{More: len(holds) - named, Changed: p.uncounted.changed[group] > since, Limit: "no longer counted by any owner"}
	for _, hold := range holds[:named] {
		h.Names = append(h.Names, hold.search)
	}
	return h
}

func holdersOf(b *nodestate.Bucket, since nodestate.Moment) Holders {
	named := min(len(b.Permits), maxListed)
	h := Holders{Names: make([]string, named), More: len(b.Permits) - named, Changed: b.Changed > since}
	for i, permit := range b.Permits[:named] {
		h.Names[i] = permit.Search
		if permit.Late {
			h.Names[i] += " (granted too late)"
		} else if permit.Outlived {
			h.Names[i] += " (ended)"
		}
	}
	return h
}

// describeLimits returns a text such as "limit 2 and shared limit 5 per username".
func describeLimits(limit result.GroupLimit, known bool) string {
	var parts []string
	if limit.NodeLimit > 0 {
		parts = append(parts, fmt.Sprint("limit ", limit.NodeLimit))
	}
	if limit.SharedLimit > 0 {
		parts = append(parts, fmt.Sprint("shared limit ", limit.SharedLimit))
	}
	switch {
	case !known:
		return "limit unknown"
	case parts == nil:
		return "no limit"
	}
	return strings.Join(parts, " and ") + per(limit.By) + describeExcess(limit)
}

// describeLimitOf returns the text about the limit that is shown beside the holders of a bucket. The holders keep
// their permits when the limit is lowered or removed, and when the group's "by" changes. So the text can also be
// like "over the limit 2", or "under an earlier limit per role".
func describeLimitOf(b *nodestate.Bucket, by cluster.Attribute, limit result.GroupLimit, known bool) string {
	noun, most := "limit", limit.NodeLimit
	if b.Process == nil {
		noun, most = "shared limit", limit.SharedLimit
	}
	switch {
	case !known:
		return noun + " unknown"
	case most == 0:
		return "no " + noun
	case by != limit.By:
		return "under an earlier " + noun + " per " + string(by)
	case len(b.Permits) > most:
		noun = "over the " + noun
	}
	return noun + " " + strconv.Itoa(most) + per(by) + describeExcess(limit)
}

// describeExcess says what becomes of a search over a limit. It returns "" if that search simply gets 429.
func describeExcess(limit result.GroupLimit) string {
	switch {
	case limit.Monitored:
		return " (only monitored)"
	case limit.Queue > 0:
		return fmt.Sprint(", queue of ", limit.Queue)
	}
	return ""
}

func per(by cluster.Attribute) string {
	if by == "" || by == cluster.ByGroup {
		return ""
	}
	return " per " + string(by)
}
