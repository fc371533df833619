package player

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// admissions learns from the steps of the nodes which group and limit each attempt of a load met.
// No response says that. Until the report, it knows groups by their IDs.
type admissions struct {
	mu      sync.Mutex
	open    map[string][]admission  // by the ID of an attempt in flight; one for each of its items
	met     map[string][]result.Met // by load
	joined  map[string]bool         // the groups of all searches, also those of steps
	limited map[string]*cluster.Group
}

type admission struct {
	search string
	result.Met
}

func newAdmissions() *admissions {
	return &admissions{open: map[string][]admission{}, met: map[string][]result.Met{}, joined: map[string]bool{}, limited: map[string]*cluster.Group{}}
}

// SawStep takes a step that a node has reached.
func (p *Player) SawStep(e probe.Event) {
	a := p.admissions
	if a == nil || e.Step != probe.CoordinatorRead && e.Step != probe.AcquireBegin && e.Step != probe.SharedAsk && e.Step != probe.Observed {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.joined[e.Group] = true
	id, _, _ := strings.Cut(e.Search, "#") // see [load.ItemID]
	items, open := a.open[id]
	if !open || strings.Contains(e.Search, "@") { // a remote cluster has its own groups
		return
	}
	if e.Step == probe.CoordinatorRead {
		t := coordinator.ThrottledBy(e.Detail)
		a.open[id] = append(items, admission{e.Search, result.Met{
			GroupLimit: result.GroupLimit{Group: e.Group, NodeLimit: e.Limit, SharedLimit: t.Shared, By: t.By},
			NotApplied: e.Limit+t.Shared > 0, Monitored: t.Monitor && p.script.switches.Monitor == wlm.MonitorObserves,
		}})
	} else if i := slices.IndexFunc(items, func(item admission) bool { return item.search == e.Search }); i >= 0 {
		items[i].NotApplied = false
		if e.Step == probe.Observed {
			items[i].WouldThrottle = 1
		}
	}
}

// SawGroup takes a group that has been created or updated.
func (p *Player) SawGroup(g *cluster.Group) {
	if a := p.admissions; a != nil && g != nil && g.Throttling != nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.limited[g.ID] = g
	}
}

func (a *admissions) begin(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open[id] = nil
}

// end adds what an attempt met to the counts of its load.
func (a *admissions) end(load, id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, item := range a.open[id] {
		all := a.met[load]
		i := slices.IndexFunc(all, func(m result.Met) bool {
			return m.GroupLimit == item.GroupLimit && m.NotApplied == item.NotApplied && m.Monitored == item.Monitored
		})
		if i < 0 {
			item.Attempts = 1
			a.met[load] = append(all, item.Met)
			continue
		}
		all[i].Attempts++
		all[i].WouldThrottle += item.WouldThrottle
	}
	delete(a.open, id)
}

// reportGroups adds what each load met, and the limited groups that no search joined.
func (p *Player) reportGroups(r *result.Result) {
	a, names := p.admissions, p.IDs.GroupNames() // they lack the default group
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, l := range r.LoadDetails {
		for _, m := range a.met[l.Name] {
			m.Group = names[m.Group]
			m.Description = m.GroupLimit.String()
			if m.NotApplied {
				m.Description += ", not applied"
			} else if m.Monitored {
				m.Description += ", monitored"
			}
			r.LoadDetails[i].Met = append(r.LoadDetails[i].Met, m)
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(a.limited), func(x, y string) int { return strings.Compare(names[x], names[y]) }) {
		t := a.limited[id].Throttling
		if node, shared := t.Limits(); node+shared > 0 && !a.joined[id] && p.config.Record != nil { // without events, no step was seen
			g := result.GroupLimit{Group: names[id], NodeLimit: node, SharedLimit: shared, By: t.Dimension()}
			r.IdleGroups = append(r.IdleGroups, result.Met{GroupLimit: g, Description: g.String()})
		}
	}
}
