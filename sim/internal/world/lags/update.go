package lags

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// update is a span in which a client waits for a new limit that no node has published yet.
type update struct {
	span
	limit limit
}

// SawCommand must be called when a client's command arrives. The caller must call done when the command
// has its outcome. The nodes' states alone would not reveal a pending update: it can wait in the
// leader's queue for minutes, and meanwhile all nodes agree on the old limit.
func (t *Tracker) SawCommand(c cluster.Command) (done func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	group, wanted, ok := t.limitChangedByLocked(c)
	if !ok {
		return func() {}
	}
	u := &update{span{from: time.Now()}, wanted}
	t.pending[group] = append(t.pending[group], u)
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if i := slices.Index(t.pending[group], u); i >= 0 {
			u.to = time.Now()
			t.pending[group] = slices.Delete(t.pending[group], i, i+1)
		}
	}
}

// limitChangedByLocked returns a group's ID and its new limit, if c updates a group and would change its limit.
func (t *Tracker) limitChangedByLocked(c cluster.Command) (group string, wanted limit, ok bool) {
	command, isUpdate := c.(*cluster.UpdateGroup)
	if !isUpdate {
		return "", limit{}, false
	}
	next, err := cluster.Apply(t.newest, command)
	if err != nil { // The leader reports this error to the client.
		return "", limit{}, false
	}
	group = next.GroupNamed(command.Name).ID
	wanted = t.limitIn(next, group)
	return group, wanted, wanted != t.limitIn(t.newest, group)
}

// endUpdatesLocked ends each pending update of a group if the newest state now has the limit that the update
// requested.
func (t *Tracker) endUpdatesLocked(group string) {
	newest := t.limitIn(t.newest, group)
	for _, u := range t.pending[group] {
		if u.limit == newest {
			u.to = time.Now()
		}
	}
	t.pending[group] = slices.DeleteFunc(t.pending[group], func(u *update) bool { return u.limit == newest })
}
