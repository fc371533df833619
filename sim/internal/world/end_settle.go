package world

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// SettleBound returns how long a cluster may take to settle after all faults have ended. A cluster
// has settled when all nodes agree on the leader, the members and the cluster state, and no search
// is running.
//
// The bound is a generous sum of the times for these: gossip finds lost nodes and exchanges its
// state; ten elections take place; a snapshot is sent; a write waits for a leader and then for all
// nodes; and a hundred messages travel in sequence on the slowest link.
func SettleBound(f *scenario.File) time.Duration {
	const (
		rejoin, pushPull  = 3 * time.Second, 30 * time.Second
		election, request = 2 * time.Second, 10 * time.Second
		manager           = 30 * time.Second
	)
	publish := 30 * time.Second
	if text, given := f.Cluster.Settings[cluster.SettingPublishTimeout]; given {
		if d, err := cluster.ParseTime(string(text)); err == nil {
			publish = d
		}
	}
	return 2*rejoin + gossip.Timings{}.Linger() + pushPull + 10*election + request + manager + publish +
		messagesToSettle*slowestLatency(f)
}

// messagesToSettle is the number of messages in sequence for which [SettleBound] allows.
const messagesToSettle = 100

// slowestLatency returns the highest one-way latency, without a fault, within the file's local cluster or between
// it and a remote cluster. It ignores the links within a remote cluster.
func slowestLatency(f *scenario.File) time.Duration {
	slowest := time.Duration(0)
	if l := f.Cluster.Network.Latency; l != nil {
		slowest = time.Duration(l.Max)
	}
	for _, r := range f.Remotes {
		if r.Latency != nil {
			slowest = max(slowest, time.Duration(r.Latency.Max))
		}
	}
	return slowest
}

func (sc *scenarioCluster) settleBound() time.Duration {
	return SettleBound(sc.file) + sc.w.replayBound()
}

// finish winds a run down after its last step. It waits up to a minute for the requests in flight,
// ends all faults, releases blocked goroutines, and waits for the remaining requests. Then it waits
// for the cluster to settle, that is, to be consistent and idle. It returns how long that last wait
// took, without injected delays, and an error if a request or the cluster took too long.
func (w *world) finish() (took time.Duration, err error) {
	var healed time.Time
	var drainErr error
	bound := drainBound(w.player) + w.replayBound()
	drainedInTime := w.player.Drain(bound, func() {
		for _, inc := range running(w.everyMember()) {
			// Add the note about a node that has been applying an update for too long now, instead of when that
			// update ends. A node that is released below may not finish its update before the result's notes are
			// collected.
			inc.noteLongLag()
		}
		w.releaseAll()
		healed = time.Now()
	})

	if drainedInTime {
		drainErr = w.hungLeaves()
	} else {
		overdue := w.overdueRequests(bound)
		// If a step has delayed goroutines for longer than any run lasts, that explains one overdue request per
		// goroutine, and the run is inconclusive. If more requests are overdue, one of them may hang for another
		// reason.
		if asleep, node := w.delayedBeyondTheRun(); asleep > 0 && len(overdue) <= asleep {
			w.observer.GiveUpOnDelay(node, "no response to: "+w.listRequests(overdue))
		} else {
			drainErr = w.noteHang(overdue, bound)
		}
		stopWatching := func() bool { return false }
		if w.watch != nil {
			stopWatching = w.watch.Within(w.local.settleBound(), "requests do not end, even when they are cancelled").Stop
		}
		defer stopWatching()
		w.player.Cancel()
		for _, inc := range running(w.everyMember()) {
			inc.node.Coordinator().CancelAbandoned()
		}
		w.endDelays() // End the injected delays too. They ignore cancellation, and would look like a deadlock.
		w.player.Clients.Wait()
		// If no request was overdue, only a "leave" step hung, and it has ended now. Stop watching, so that a
		// cluster that does not settle below is not reported as a deadlock.
		if len(overdue) == 0 {
			stopWatching()
		}
	}

	w.awaitQueues()
	drained := time.Now()
	unsettled := w.settle()
	// If a delay lasts longer than any run, nobody can tell whether the cluster would settle after it. So end the
	// delay and mark the run as inconclusive. The cluster must still settle once the delay is gone.
	if asleep, node := w.delayedBeyondTheRun(); asleep > 0 && unsettled != nil {
		w.observer.GiveUpOnDelay(node, "the cluster cannot settle meanwhile")
		w.endDelays()
		drained = time.Now()
		unsettled = w.settle()
	}

	if err = errors.Join(drainErr, unsettled); err == nil {
		w.event(history.Event{Kind: history.Settled, Detail: time.Since(healed).String()})
	}
	return max(0, time.Since(w.afterDelays(drained))), err
}

// releaseAll resumes, on every running node, all goroutines that a hold has blocked at a named
// point in the node's code. The hold can come from a test or from a scenario step.
func (w *world) releaseAll() {
	for _, inc := range running(w.everyMember()) {
		if inc.node.Holds() != nil {
			inc.node.Holds().Close()
		}
	}
}

// settleInterval is how often the end of a run polls whether the cluster is consistent and idle.
const settleInterval = 20 * time.Millisecond

// settle waits until all nodes agree on the leader, the members and the cluster state, and no search is running. If
// that takes too long (see [world.pollUntilSettled]), it returns an error that says which nodes still differ.
func (w *world) settle() error {
	return w.pollUntilSettled(func() error {
		w.local.retireReplaced()
		if err := w.unsettled(); err != nil {
			return err
		}
		w.awaitSharedReleases()
		// Check again, because the cluster state may have changed during the wait for the releases. For example, a
		// node may have rejoined.
		return w.unsettled()
	})
}

// pollUntilSettled calls the function unsettled repeatedly until it returns nil. After [SettleBound] plus
// [world.replayBound], or when the run is interrupted, it gives up and returns the function's last error. The bound
// counts from the end of the last injected delay, because the cluster is not to blame for the time that such a
// delay takes.
func (w *world) pollUntilSettled(unsettled func() error) error {
	start, bound := time.Now(), w.local.settleBound()
	for {
		err := unsettled()
		if err == nil {
			return nil
		}
		if time.Since(w.afterDelays(start)) >= bound || w.mode.caller.Err() != nil {
			return fmt.Errorf("not settled after %v: %w", bound, err)
		}
		if time.Until(w.DelayedUntil()) > time.Second { // Poll less often during a delay, which can last for hours.
			time.Sleep(time.Second)
		} else {
			time.Sleep(settleInterval)
		}
	}
}

// releaseBound is how long the end of a run waits for the messages that release shared permits to
// reach the nodes that granted them.
const releaseBound = 2 * time.Second

// awaitSharedReleases waits until no node counts any shared permit that it has granted as still in
// use. The message that releases such a permit arrives after its search has ended, so the invariant
// checks could otherwise report a false leak. It gives up after releaseBound, because that message
// can be lost.
func (w *world) awaitSharedReleases() {
	hasGranted := func(inc *incarnation) bool { return len(inc.node.Throttle().Granted()) > 0 }
	deadline := time.Now().Add(releaseBound)
	for {
		// Begin the [quietPeriod] before checking whether any node still counts a shared permit. If a node grants
		// or frees a permit after that, [world.endWithFacts] sees the disturbance and waits again.
		w.record.beginQuietPeriod()
		if !slices.ContainsFunc(running(w.everyMember()), hasGranted) {
			return
		}
		if !time.Now().Before(deadline) {
			break
		}
		time.Sleep(settleInterval)
	}

	// Let the goroutines on other threads finish what they do at this instant. A coordinator may have just
	// received a late grant of a permit. Until it has sent the release, the checks see no message that explains
	// why the owner still counts that permit.
	hasThreads := !exact.Enabled && !w.mode.scheduled && !w.mode.standalone
	if hasThreads {
		time.Sleep(time.Nanosecond)
		w.record.beginQuietPeriod()
	}
}

// expectedMembers returns the nodes that should be in the cluster, whether they are running or not.
// That excludes those that have left, have failed to join or were replaced.
func (sc *scenarioCluster) expectedMembers() []*member {
	return slices.DeleteFunc(slices.Clone(sc.members.List()), func(m *member) bool { return m.isAbsent() })
}

// unsettled returns nil if the local cluster and all remote ones have settled. Otherwise its error
// lists the differences in each of them.
func (w *world) unsettled() error {
	errs := []error{w.local.unsettled()}
	for _, r := range w.remotes {
		if err := r.unsettled(); err != nil {
			errs = append(errs, fmt.Errorf("remote cluster %s: %w", r.remote.Alias, err))
		}
	}
	return errors.Join(errs...)
}

// unsettled returns nil if the cluster has settled: every node that should be a member is up and
// ready, all agree on the leader, the members and the state version, the leader has a quorum, no search
// is running, and no change of the cluster state is queued. Otherwise its error lists the differences.
func (sc *scenarioCluster) unsettled() error {
	members := sc.expectedMembers()
	leader := sc.leader()
	if leader == nil {
		return errors.New("there is no leader")
	}
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.name
	}
	slices.Sort(names)
	version := leader.node.State().Version()
	errs := []error{lostQuorum(leader, names)}
	for _, m := range members {
		errs = append(errs, unsettledMember(m, leader.m.name, names, version))
	}
	return errors.Join(errs...)
}

// lostQuorum returns an error unless the named nodes are a majority of the leader's voters. A leader that has lost its
// majority still leads until its lease ends, and all nodes agree with it meanwhile.
func lostQuorum(leader *incarnation, names []string) error {
	voters := leader.node.Voters()
	gone := slices.DeleteFunc(slices.Clone(voters), func(voter string) bool { return slices.Contains(names, voter) })
	if len(gone) == 0 || 2*len(gone) < len(voters) {
		return nil
	}
	return fmt.Errorf("leader %s has no quorum: its voters are %s, and %s stopped for good",
		leader.m.name, listNodes(voters), listNodes(gone))
}

// unsettledMember returns nil if a node is up, ready and idle, and agrees with the given leader,
// sorted node names and cluster state version. Otherwise its error describes the first difference.
func unsettledMember(m *member, leader string, names []string, version uint64) error {
	inc := m.current.Load()
	if inc == nil {
		return fmt.Errorf("node %s is down", m.name)
	}

	n := inc.node
	state := n.State()
	var known []string
	for _, stored := range state.Nodes() {
		if !m.cluster.stoppedWithoutRemoval(stored.ID) {
			known = append(known, stored.Name)
		}
	}

	switch {
	case !n.CaughtUp():
		return fmt.Errorf("node %s is not ready", m.name)
	case n.Leader() != leader:
		return fmt.Errorf("node %s has leader %q, want %s", m.name, n.Leader(), leader)
	case n.Applied() != version || state.Version() != version:
		return fmt.Errorf("node %s has applied version %d, want %d", m.name, n.Applied(), version)
	case !slices.Equal(aliveNames(n.Members()), names):
		return fmt.Errorf("node %s sees %s alive, want %s",
			m.name, listNodes(aliveNames(n.Members())), listNodes(names))
	case !m.w.mode.standalone && !slices.Equal(known, names):
		return fmt.Errorf("node %s has %s in its state, want %s", m.name, listNodes(known), listNodes(names))
	case n.Queued() > 0:
		return fmt.Errorf("node %s still has queued changes (%d)", m.name, n.Queued())
	case n.Coordinator().Running() > 0:
		return fmt.Errorf("node %s still has searches in flight (%d)", m.name, n.Coordinator().Running())
	}
	return nil
}

// stoppedWithoutRemoval reports whether the node with this ID has stopped without being able to remove itself from
// the cluster state; see [absentWithEntry]. The state may keep listing such a node, as it does a node that has
// crashed.
func (sc *scenarioCluster) stoppedWithoutRemoval(id string) bool {
	return slices.ContainsFunc(sc.members.List(), func(m *member) bool {
		return m.standing.Load() == absentWithEntry && m.id == id
	})
}

// aliveNames returns the sorted names of the members that gossip considers alive.
func aliveNames(members []gossip.Member) []string {
	var names []string
	for _, m := range members {
		if m.Alive {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

func listNodes(names []string) string { return cmp.Or(strings.Join(names, ", "), "no node") }
