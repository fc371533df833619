package controlapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// loadWatch tracks the cluster's status while a load runs, because users often change limits or inject faults
// during a load. It keeps the warnings for the user up to date, and also the ID of the load's group, which changes
// if the group is deleted and created again. It is safe for concurrent use.
type loadWatch struct {
	groupName string // "" if the rules choose the group
	who       wlm.Principal
	switches  wlm.Switches
	group     atomic.Pointer[groupState]

	mu        sync.Mutex
	unlimited string // why no limit applied to the latest searches, or ""
	stalled   string
	injected  string
	// firstInjected is the first value of injected. The later ones may differ only in a countdown, and the last is ""
	// if the load has outlasted the injected failure.
	firstInjected string
}

// groupState describes a load's group from one change of its ID or enforcement until the next. Each search reports
// its response to the groupState that was current when the search was sent. So a slow search that began before a
// limit was set cannot cause a warning that this limit does not apply.
type groupState struct {
	id           string
	whyUnlimited string // the warning to show if searches turn out to run without a limit
	// notEnforced is true if the configuration enforces no limit, as in monitor mode. Some searches may still hold
	// a permit then, so a permit does not show that a limit applied.
	notEnforced bool

	// These fields say whether a search has ended with a limit applied, or without one, since the last refresh.
	sawLimited, sawUnlimited atomic.Bool
}

func (g *groupState) observe(reply load.Reply, response load.Response) {
	heldPermit := reply.Header.Get(rest.HeaderPermit) == "true"
	if response.Throttled || reply.Waited(0) > 0 || (heldPermit && !g.notEnforced) {
		g.sawLimited.Store(true)
	} else if reply.Status == http.StatusOK {
		g.sawUnlimited.Store(true)
	}
}

func newLoadWatch(l Load, switches wlm.Switches, status *control.Status) *loadWatch {
	w := &loadWatch{groupName: l.Group, who: principalOf(l.User, l.Role), switches: switches}
	w.group.Store(&groupState{})
	w.update(status)
	return w
}

// refresh reads the cluster's status, unless ctx ends first.
func (w *loadWatch) refresh(ctx context.Context, c *control.Controller) {
	if status := c.Status(ctx); ctx.Err() == nil {
		w.update(status)
	}
}

func (w *loadWatch) update(status *control.Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stalled = cmp.Or(w.stalled, status.Stalled)
	w.injected, w.firstInjected = status.Injected, cmp.Or(w.firstInjected, status.Injected)

	old := w.group.Load()
	current := w.stateIn(status, old.id)
	sawLimited, sawUnlimited := old.sawLimited.Swap(false), old.sawUnlimited.Swap(false)
	switch {
	case current.id != old.id || current.whyUnlimited != old.whyUnlimited:
		w.group.Store(current)
		w.unlimited = ""
	case sawLimited:
		w.unlimited = ""
	case sawUnlimited:
		w.unlimited = old.whyUnlimited
	}
}

// stateIn returns the state of the load's group according to status. If the group has been deleted, the load keeps
// sending lastID, the group's last ID, as a real client would.
func (w *loadWatch) stateIn(status *control.Status, lastID string) *groupState {
	g, err := status.Group(w.groupName)
	if err != nil && w.groupName != "" {
		return &groupState{id: lastID, whyUnlimited: "no search held a permit: " + err.Error()}
	}
	if notes := control.NotEnforced(status.Newest(), g); notes != nil {
		return &groupState{id: g.ID, whyUnlimited: strings.Join(notes, "; "), notEnforced: true}
	}
	why := whyUnlimited("load", w.who, g, w.switches)
	if w.groupName == "" {
		why += "; give the load a group, or add a rule"
		if w.switches.RuleMatch == wlm.MatchPooled || w.switches.RuleStore == wlm.StoreIndex {
			why += ". If a rule should match, a burst says why it does not"
		}
	}
	return &groupState{id: g.ID, whyUnlimited: why}
}

func (w *loadWatch) addWarningsTo(r *LoadResult) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r.Warning, r.Stalled, r.Injected = w.unlimited, w.stalled, w.injected
}

func (w *loadWatch) firstInjection() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.firstInjected
}
