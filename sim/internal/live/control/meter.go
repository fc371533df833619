package control

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// BurstPrefix begins the X-Opaque-Id of the searches of a burst; see [Group.LastBurst].
const BurstPrefix = "wlmsim-burst-"

// Meter counts the searches that a node coordinates, in all and by group. It is safe for concurrent use.
type Meter struct {
	cluster rest.Cluster
	next    rest.Searcher
	all     load.Tally

	mu     sync.Mutex
	groups map[string]*groupMeter // by ID
	// running counts the searches in flight, by the cluster state version at their start. A search's group is known
	// only when it ends, so these versions tell whether a deleted group may still have searches.
	running     map[uint64]int
	misassigned *MisassignedBurst
}

// MisassignedBurst says that a bug in a node's rules has given the wrong group to a search of a burst.
type MisassignedBurst struct {
	Burst string `json:"burst"` // the X-Opaque-Id of its searches
	coordinator.Misassignment
}

// keepDeletedFor is how long a deleted group stays in the reports after its last search, so that the [History]
// samples that search.
const keepDeletedFor = 10 * sampleInterval

type groupMeter struct {
	tally        load.Tally
	name         string
	lastEnded    time.Time // when its latest search ended; zero if it has had none
	goneAt       uint64    // a state version that no longer has the group; 0 until its deletion is seen
	nameInHeader bool
	lastBurst    string
}

// Front is a value for node.Config.Front. It routes the node's searches through the meter.
func (m *Meter) Front(c rest.Cluster, next rest.Searcher) (rest.Cluster, rest.Searcher) {
	m.cluster, m.next, m.all.CountOnly, m.groups = c, next, true, map[string]*groupMeter{}
	m.running = map[uint64]int{}
	return c, m
}

// Search runs a search and counts it. If the search belongs to a burst (see [BurstPrefix]) and has a
// workloadGroupId header, that header decides its group, and the auto-tagging rules are skipped.
func (m *Meter) Search(ctx context.Context, r coordinator.Request) (*coordinator.Response, error) {
	began, group := time.Now(), cluster.DefaultGroupID
	ofBurst := strings.HasPrefix(r.OpaqueID, BurstPrefix)
	var misassigned *MisassignedBurst
	if ofBurst && r.GroupHeader != "" {
		ctx = dispatch.WithoutRules(ctx)
	} else if ofBurst {
		misassigned = &MisassignedBurst{Burst: r.OpaqueID}
		ctx = coordinator.WithMisassignmentNote(ctx, &misassigned.Misassignment)
	}

	atStart := m.begin()
	response, err := m.next.Search(dispatch.WithGroupNote(ctx, &group), r)
	took, seen := time.Since(began), load.Response{Status: http.StatusOK}
	if err != nil {
		seen = load.ResponseTo(err)
		if hasDisconnected(ctx) && seen.Status != http.StatusTooManyRequests {
			seen = load.Response{}
		}
	} else {
		seen.Partial, seen.TimedOut = response.Shards.Failed > 0, response.TimedOut
	}

	state := m.cluster.State()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all.Add(seen.Outcome(), 1, took)
	m.running[atStart.Version()]--
	if m.running[atStart.Version()] == 0 {
		delete(m.running, atStart.Version())
	}

	own := m.groupLocked(group)
	own.tally.Send() // Count it as sent only now, because its group was unknown before.
	own.tally.Add(seen.Outcome(), 1, took)
	own.lastEnded = time.Now()
	if g := cmp.Or(state.Group(group), atStart.Group(group)); g != nil {
		own.name = g.Name
	}

	if ofBurst {
		own.lastBurst = r.OpaqueID
	}
	if misassigned != nil && misassigned.Bug != "" {
		m.misassigned = misassigned
	}
	if r.GroupHeader == group { // The client now sends the ID; see [Group.NameInHeader].
		own.nameInHeader = false
	} else if r.GroupHeader != "" && group == cluster.DefaultGroupID && state.Group(r.GroupHeader) == nil {
		if named := state.GroupNamed(r.GroupHeader); named != nil {
			m.groupLocked(named.ID).nameInHeader = true
		}
	}
	return response, err
}

// hasDisconnected reports whether the client of a search is gone, and so gets no status. The context also ends if
// the task of an enclosing multi-search is cancelled. That client still gets a response, and the context's cause is
// then the task's error.
func hasDisconnected(ctx context.Context) bool {
	return errors.Is(context.Cause(ctx), context.Canceled)
}

// begin counts a search as in flight, and returns the current cluster state. The search itself reads that state or
// a newer one.
func (m *Meter) begin() *cluster.State {
	state := m.cluster.State()
	m.all.Send()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.running[state.Version()]++
	return state
}

func (m *Meter) groupLocked(id string) *groupMeter {
	if m.groups[id] == nil {
		m.groups[id] = &groupMeter{tally: load.Tally{CountOnly: true}}
	}
	return m.groups[id]
}

// addTo adds the meter's counts to a report. r.Groups must already be filled in.
func (m *Meter) addTo(r *Report) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := TotalsOf("", &m.all)
	r.Misassigned = m.misassigned
	r.Served = t.Served
	r.Partial = t.Partial
	r.Throttled = t.Throttled
	r.Rejected = t.Rejected
	r.Failed = t.Failed
	r.Latency = t.Latency
	r.InFlight, r.Causes, r.ErrorCauses = t.InFlight, t.Causes, t.ErrorCauses
	r.TimedOut, r.PartialTimedOut = t.TimedOut, t.PartialTimedOut
	r.ByGroup = map[string]Totals{cluster.DefaultGroupID: TotalsOf("", &m.groupLocked(cluster.DefaultGroupID).tally)}
	for i, g := range r.Groups {
		one := m.groupLocked(g.ID)
		r.ByGroup[g.ID] = TotalsOf(g.Name, &one.tally)
		r.Groups[i].NameInHeader = one.nameInHeader
		r.Groups[i].LastBurst = one.lastBurst
	}
	m.addDeletedLocked(r)
}

// addDeletedLocked reports the searches of deleted groups, since a search can outlast its group. It forgets such
// a group once no more of its searches can end, and the last one has been in the reports for long enough.
func (m *Meter) addDeletedLocked(r *Report) {
	state := m.cluster.State()
	oldestRunning := state.Version()
	for version := range m.running {
		oldestRunning = min(oldestRunning, version)
	}

	for id, g := range m.groups {
		if _, reported := r.ByGroup[id]; reported || state.Group(id) != nil {
			continue
		}
		g.goneAt = cmp.Or(g.goneAt, state.Version())
		mayHaveSearches := oldestRunning < g.goneAt
		if g.lastEnded.IsZero() || (!mayHaveSearches && time.Since(g.lastEnded) > keepDeletedFor) {
			delete(m.groups, id)
			continue
		}
		r.ByGroup[id] = TotalsOf(cmp.Or(g.name, id), &g.tally)
	}
}
