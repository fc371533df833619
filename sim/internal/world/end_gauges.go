package world

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/check"
)

// cleanupBound is how long a settled cluster with empty search pools may take to free what has expired, such as a
// scroll whose keep-alive is over.
const cleanupBound = 10 * time.Second

// checkGauges waits until everything that the clients have abandoned must have expired, and adds a check
// that every gauge of every node is zero by then. The gauges of the throttle are left to the invariant
// checks, which can tell whether a known bug of OpenSearch has leaked a permit.
func (w *world) checkGauges() {
	w.awaitOrphans()
	bound := w.longestKeepAlive() + cleanupBound
	deadline := time.Now().Add(bound)
	left := w.nonzeroGauges()
	for len(left) > 0 && time.Now().Before(deadline) {
		if w.mode.caller.Err() != nil { // The user has interrupted a live run.
			return
		}
		time.Sleep(time.Second)
		left = w.nonzeroGauges()
	}
	c := check.Result{Name: "idle gauges", Verdict: check.Passed}
	if len(left) > 0 {
		c.Verdict = check.Failed
		c.Message = fmt.Sprintf("a gauge is not zero although every lifetime has ended: %s, after %v without a request",
			strings.Join(left, "; "), bound)
	}
	w.observer.AddCheck(c)
}

// awaitOrphans waits for the shard searches whose client or coordinator is gone, since the keep-alive of a scroll
// or point in time begins only after them. They may be queued behind each other, so it waits for as long as their
// number falls. After each fall, it waits for [player.Player.LongestSearch], or until the running shard searches are
// due to end if that is later. If the number has not fallen by then, [world.checkGauges] reports the remaining work.
func (w *world) awaitOrphans() {
	fewest := math.MaxInt
	var deadline time.Time
	for w.mode.caller.Err() == nil {
		tasks, delayed := w.searchTasks(), time.Now().Before(w.DelayedUntil())
		if tasks == 0 && !delayed {
			return
		}
		if tasks < fewest || delayed {
			fewest, deadline = tasks, time.Now().Add(max(w.player.LongestSearch(), time.Until(w.shardsBusyUntil())))
		} else if time.Now().After(deadline) {
			return
		}
		time.Sleep(time.Second)
	}
}

// searchTasks counts the tasks in all search pools.
func (w *world) searchTasks() (tasks int) {
	for _, inc := range running(w.everyMember()) {
		pool := inc.node.Data().Stats()
		tasks += pool.Active + pool.Queued
	}
	return tasks
}

// longestKeepAlive returns the longest keep-alive of the file's scrolls and points in time.
func (w *world) longestKeepAlive() (longest time.Duration) {
	for i := range w.file.Steps {
		switch s := &w.file.Steps[i]; {
		case s.Search != nil:
			longest = max(longest, time.Duration(s.Search.Scroll))
		case s.OpenPit != nil:
			longest = max(longest, time.Duration(s.OpenPit.KeepAlive))
		}
	}
	return longest
}

// nonzeroGauges describes the gauges of the running nodes that are not zero.
func (w *world) nonzeroGauges() (found []string) {
	for _, inc := range running(w.everyMember()) {
		gauges := inc.gauges()
		for _, name := range slices.Sorted(maps.Keys(gauges)) {
			if gauges[name] != 0 {
				found = append(found, fmt.Sprintf("node %s, %s: %d", inc.m.name, name, gauges[name]))
			}
		}
	}
	return found
}

// gauges returns what the node's statistics say about its work in progress.
func (inc *incarnation) gauges() map[string]int {
	n := inc.node
	pool := n.Data().Stats()
	gauges := map[string]int{
		"busy workers":    pool.Active,
		"queued tasks":    pool.Queued,
		"pending updates": n.Status().PendingTasks,
	}
	for _, s := range n.Data().Searches() {
		gauges["running shard searches"] += s.Current
		gauges["open scroll contexts"] += s.Contexts.Scrolls.Open
		gauges["open point-in-time contexts"] += s.Contexts.Points.Open
	}
	lists, failures := n.Tasks(inc.m.w.player.Context(), []string{n.Name()}, rest.TaskQuery{})
	gauges["errors in listing its tasks"] = len(failures)
	for _, list := range lists {
		gauges["tasks"] += len(list.Tasks)
	}
	return gauges
}
