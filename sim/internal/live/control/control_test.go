package control_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// fakeNode records its links. Its address is its name, and m1 is its leader.
type fakeNode struct {
	name   string
	links  livenet.Links
	failed chan error

	leaveTakes time.Duration

	mu          sync.Mutex
	starting    bool
	leaderless  bool
	silentUntil time.Time // it sends no report before then
	voters      map[string]bool
	owners      []string // the nodes that can own the shared bucket of group g; without them, g does not exist
	searches    control.Searches
	latency     control.Histogram
}

func (n *fakeNode) start(links livenet.Links) (*control.Instance, error) {
	n.links, n.failed = links, make(chan error, 1)
	call := func(_ context.Context, c control.Call) (*control.Report, error) {
		if c.Leave {
			time.Sleep(n.leaveTakes)
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		if c.Links != nil {
			n.links = c.Links
		}
		if c.Links == nil && time.Now().Before(n.silentUntil) {
			return nil, errors.New("no report")
		}
		leader := "m1"
		if n.leaderless {
			leader = ""
		}
		report := &control.Report{Ready: !n.starting, Leader: leader, Voters: n.voters, Served: n.searches.Served, Partial: n.searches.Partial, Rejected: n.searches.Rejected, Latency: maps.Clone(n.latency)}
		if n.owners != nil {
			report.Owners, report.Groups = n.owners, []control.Group{{ID: "id", Name: "g", SharedLimit: 1}}
		}
		return report, nil
	}
	return &control.Instance{Addresses: []string{n.name}, Call: call, Failed: n.failed, Kill: func() {}, Close: func() error { return nil }}, nil
}

type fixture struct {
	*control.Controller
	t     *testing.T
	nodes []*fakeNode
}

func withCluster(t *testing.T, test func(*testing.T, fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := fixture{t: t, nodes: []*fakeNode{{name: "m1"}, {name: "m2"}, {name: "m3"}}}
		var nodes []control.Node
		for _, n := range f.nodes {
			first, _ := n.start(nil)
			nodes = append(nodes, control.Node{Name: n.name, First: first, Restart: n.start})
		}
		f.Controller = control.New(nodes, true)
		defer f.Close()
		test(t, f)
	})
}

func (f fixture) do(name string, r control.Request) *control.Status {
	s, err := f.Do(f.t.Context(), name, r)
	require.NoError(f.t, err)
	return s
}

const second = scenario.Duration(time.Second)

func TestOverlappingPartitionsEndSeparately(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		unreachable := func() []string {
			synctest.Wait()
			return slices.Sorted(maps.Keys(f.nodes[0].links))
		}
		id := f.do("partition", control.Request{Sides: [][]string{{"m1"}, {"m2"}}}).ID
		f.do("partition", control.Request{Sides: [][]string{{"leader"}}, For: second})
		require.Equal(t, "partition m1 | m2,m3", f.Status(t.Context()).Faults[1].Description)
		time.Sleep(2 * time.Second)
		require.Equal(t, []string{"m2"}, unreachable())
		require.Empty(t, f.do("heal", control.Request{ID: id}).Faults)
		require.Empty(t, unreachable())
	})
}

func TestFaultsExpireWhileANodeLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes []control.Node
		for _, n := range []*fakeNode{{name: "m1"}, {name: "m2", leaveTakes: 9 * time.Second}, {name: "m3"}} {
			first, _ := n.start(nil)
			nodes = append(nodes, control.Node{Name: n.name, Roles: []cluster.Role{cluster.Manager}, First: first, Restart: n.start})
		}
		f := fixture{Controller: control.New(nodes, true), t: t}
		defer f.Close()
		f.do("partition", control.Request{Sides: [][]string{{"m2"}}, For: 2 * second})
		f.do("kill", control.Request{Node: "m3", For: 2 * second})

		statuses := make(chan *control.Status, 1)
		time.AfterFunc(2001*time.Millisecond, func() { statuses <- f.Status(t.Context()) })
		require.Equal(t, control.Stopped, f.do("stop", control.Request{Node: "m2"}).Node("m2").State)

		meanwhile := <-statuses
		require.Equal(t, control.Running, meanwhile.Node("m2").State)
		require.Equal(t, control.Running, meanwhile.Node("m3").State)
		require.Empty(t, meanwhile.Faults)
	})
}

// The live page finds the holds of the registration lag by this field.
func TestStatusNamesTheStepOfAHold(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.do("hold", control.Request{Node: "m2", Step: probe.ApplierPublished})
		faults, err := json.Marshal(f.do("partition", control.Request{Sides: [][]string{{"m1"}}}).Faults)
		require.NoError(t, err)
		require.JSONEq(t, `[
			{"id": "f1", "description": "hold m2 at applier.published", "step": "applier.published"},
			{"id": "f2", "description": "partition m1 | m2,m3"}
		]`, string(faults))
	})
}

func TestKillEndsHoldsAndOutlastsAnEarlierTimer(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		require.Len(t, f.do("hold", control.Request{Node: "all", Step: probe.Acquired}).Faults, 3)
		s := f.do("kill", control.Request{Node: "leader", For: second})
		require.Len(t, s.Faults, 2)
		require.Empty(t, s.Leader, "although the followers still name m1")
		f.do("start", control.Request{Node: "m1"})
		f.do("kill", control.Request{Node: "m1"})
		time.Sleep(2 * time.Second)
		require.Equal(t, control.Killed, f.do("heal", control.Request{}).Node("m1").State)
	})
}

func TestLaterCommandReplacesAPendingRestart(t *testing.T) {
	for _, command := range []string{"kill", "stop"} {
		withCluster(t, func(t *testing.T, f fixture) {
			require.EqualValues(t, 2000, f.do(command, control.Request{Node: "m3", For: 2 * second}).Node("m3").RestartInMs)
			s := f.do(command, control.Request{Node: "m3"})
			require.Zero(t, s.Node("m3").RestartInMs)
			require.Equal(t, "node m3 was already down", s.Warning)
			f.do(command, control.Request{Node: "m3", For: 5 * second})
			time.Sleep(4 * time.Second)
			require.EqualValues(t, 1000, f.Status(t.Context()).Node("m3").RestartInMs)
			time.Sleep(2 * time.Second)
			require.Equal(t, control.Running, f.Status(t.Context()).Node("m3").State)
		})
	}
}

func TestCommandsThatMissTheirPurposeFail(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		fails := func(command, node, want string) {
			_, err := f.Do(t.Context(), command, control.Request{Node: node})
			require.ErrorAs(t, err, new(control.IncompleteError))
			require.ErrorContains(t, err, want)
		}
		require.Equal(t, "node m1 is already running", f.do("start", control.Request{Node: "m1"}).Warning)
		f.do("kill", control.Request{Node: "m3"})
		require.Equal(t, "heal restarts no node; down: m3", f.do("heal", control.Request{}).Warning)
		require.Equal(t, "not held, because they are down: m3", f.do("hold", control.Request{Node: "all", Step: probe.Acquired}).Warning)
		fails("start", "leader", "node m1 is already running; down: m3")
		require.Equal(t, "node m1 is already running; down: m3", f.do("start", control.Request{Node: "m1"}).Warning)
		f.do("kill", control.Request{Node: "m3", For: 100 * second})
		fails("stop", "m3", "cannot leave")
		require.Positive(t, f.Status(t.Context()).Node("m3").RestartInMs, "a command that fails cancels no restart")
		f.nodes[2].starting = true
		fails("start", "m3", "still starting after 30s")
		fails("start", "m3", "still starting after 30s")
	})
}

// set changes what the node reports from now on.
func (n *fakeNode) set(change func(*fakeNode)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change(n)
}

func TestStartOfAnOwnerFailsIfItsBucketHasMoved(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		owner := control.Request{Node: "owner of g"}
		f.nodes[0].set(func(n *fakeNode) { n.owners = []string{"m2"} })
		require.Equal(t, "node m2 is already running", f.do("start", owner).Warning)

		f.do("kill", owner)
		f.nodes[0].set(func(n *fakeNode) { n.owners = []string{"m3"} })
		_, err := f.Do(t.Context(), "start", owner)
		require.ErrorAs(t, err, new(control.IncompleteError))
		require.EqualError(t, err, "node m3 is already running; down: m2")
		require.Equal(t, "node m3 is already running; down: m2", f.do("start", control.Request{Node: "m3"}).Warning)
	})
}

// The bucket moves while its former owner starts, and another node never becomes ready.
func TestStartOfAnOwnerWaitsForThatNodeAlone(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		owner := control.Request{Node: "owner of g"}
		f.nodes[0].set(func(n *fakeNode) { n.owners = []string{"m2"} })
		f.do("kill", owner)
		for _, node := range f.nodes[1:] {
			node.set(func(n *fakeNode) { n.starting = true })
		}
		time.AfterFunc(time.Second, func() { f.nodes[0].set(func(n *fakeNode) { n.owners = []string{"m1"} }) })
		time.AfterFunc(3*time.Second, func() { f.nodes[1].set(func(n *fakeNode) { n.starting = false }) })

		s := f.do("start", owner)
		require.Equal(t, control.Running, s.Node("m2").State)
		require.Equal(t, control.Starting, s.Node("m3").State)
		require.Empty(t, s.ID)
	})
}

func TestStartWaitsForVotersThatMayStillRespond(t *testing.T) {
	for _, voters := range []map[string]bool{
		{"m1": true},                           // slow to report
		{"m1": true, "x1": false, "x2": false}, // joined from outside, and not yet met
	} {
		withCluster(t, func(t *testing.T, f fixture) {
			f.nodes[0].voters = voters
			f.Status(t.Context())
			f.nodes[1].starting, f.nodes[2].starting = true, true
			f.do("kill", control.Request{Node: "m1"})
			f.nodes[0].silentUntil = time.Now().Add(3 * time.Second)
			require.Equal(t, control.Running, f.do("start", control.Request{Node: "m1"}).Node("m1").State)
		})
	}
}

func TestVotersChangeWithoutALeaderOrANewVersion(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.nodes[2].voters = map[string]bool{"m2": true, "m3": true}
		f.do("kill", control.Request{Node: "m1"})
		f.do("kill", control.Request{Node: "m2"})
		f.nodes[2].voters = map[string]bool{"m3": true}
		require.Equal(t, []string{"m3"}, f.Status(t.Context()).Voters)
	})
}

// Users of simtest print statuses. A String method on an embedded type would replace the whole node.
func TestNodeStatusPrintsItsName(t *testing.T) {
	require.Contains(t, fmt.Sprint(control.NodeStatus{Name: "m1", Report: &control.Report{}}), "m1")
}

func TestStatusShowsAbsentVotersAndNodesThatAreCutOff(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		f.nodes[0].voters = map[string]bool{"m1": true, "m2": true, "m3": true, "m4": true, "m5": false}
		s := f.do("partition", control.Request{Sides: [][]string{{"m3"}, {"m1", "m2"}}, OneWay: true})
		require.Equal(t, "m5 is down. The other four still have a quorum.", s.Quorum)
		require.Equal(t, []string{"m1", "m2"}, s.Node("m3").PartitionedFrom)
		f.nodes[0].voters = map[string]bool{"m1": true, "m2": true, "m3": true}
		s = f.Status(t.Context())
		require.Equal(t, []bool{false, false, true}, []bool{s.Nodes[0].CutOff, s.Nodes[1].CutOff, s.Nodes[2].CutOff})
		require.Equal(t, "m1, m2 and m3 are down, so the cluster has no leader. An election needs 2 of the voters (m1, m2, m3).", f.do("kill", control.Request{Node: "all"}).Quorum)
		require.Equal(t, "m1, m2 and m3 are down. A quorum needs 2 of the 3 voters.", f.Status(t.Context()).DescribeAbsentVoters())
	})
}

func TestWatchLogsAndRecordsEveryFault(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		lines := make(chan string, 20)
		poll := f.Watch(t.Context(), func(line string) { lines <- line })
		go poll()
		f.do("partition", control.Request{Sides: [][]string{{"m3"}}, For: second / 10})
		time.Sleep(time.Second)
		f.do("hold", control.Request{Node: "m2", Step: probe.Acquired})
		f.do("slow", control.Request{Sides: [][]string{{"m3"}}, Latency: scenario.Range{Min: second, Max: second}})
		f.do("kill", control.Request{Node: "m2"})
		f.do("heal", control.Request{})
		for _, want := range []string{
			"fault f1 started: a network partition between [m3] and [m1, m2]", "fault f1 ended",
			"fault f2 started: a hold that makes m2 wait", "fault f3 started: a 1s network delay between [m3] and [m1, m2]",
			"node m2 was killed", "fault f2 ended", "fault f3 ended",
		} {
			require.Contains(t, <-lines, want)
		}
		spans := f.History().Faults
		require.Len(t, spans, 4)
		require.EqualValues(t, 100, spans[0].To-spans[0].From)
		time.Sleep(3 * time.Minute)
		history := f.History()
		require.Len(t, history.Faults, 1)
		require.Equal(t, "m2 killed", history.Faults[0].Description)
		require.InDelta(t, 120, len(history.Samples), 1)
	})
}

func TestHistoryCountsEachSearchOnceAcrossARestart(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		change := func(n *fakeNode, searches control.Searches, latency control.Histogram) {
			time.Sleep(1010 * time.Millisecond)
			n.mu.Lock()
			defer n.mu.Unlock()
			n.searches, n.latency = searches, latency
		}
		poll := f.Watch(t.Context(), func(string) {})
		go poll()
		change(f.nodes[1], control.Searches{Served: 100, Rejected: 8}, control.Histogram{10: 98, 500: 2})
		time.Sleep(time.Second)
		f.do("kill", control.Request{Node: "m2"})
		change(f.nodes[1], control.Searches{Partial: 3}, control.Histogram{20: 3})
		f.do("start", control.Request{Node: "m2"})
		time.Sleep(2 * time.Second)
		samples := slices.DeleteFunc(f.History().Samples, func(s control.Sample) bool { return s.P50 == nil && s.Searches == control.Searches{} })
		require.Len(t, samples, 2)
		require.Equal(t, []any{control.Searches{Served: 100, Rejected: 8}, int64(10), int64(500)}, []any{samples[0].Searches, *samples[0].P50, *samples[0].P99})
		require.Equal(t, []any{control.Searches{Partial: 3}, int64(20)}, []any{samples[1].Searches, *samples[1].P99})
	})
}

func TestInvalidSidesChangeNothing(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		for _, sides := range [][][]string{{}, {{}}, {{"all"}}, {{"rest"}}, {{"m9"}}, {{"m1"}, {"leader"}}, {{"m1"}, {}}} {
			_, err := f.Do(t.Context(), "partition", control.Request{Sides: sides})
			require.ErrorAs(t, err, new(control.InvalidError), "%q", sides)
		}
		require.Empty(t, f.Status(t.Context()).Faults)
	})
}

func TestWatchLogsEachDeathOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		for i, n := range f.nodes {
			time.AfterFunc(time.Duration(i+1)*time.Second, func() { n.failed <- errors.New("disk full") })
		}
		lines := make(chan string, 10)
		require.EqualError(t, f.Watch(t.Context(), func(line string) { lines <- line })(), "every node has died")
		for _, want := range []string{"node m1 died: disk full", "The cluster has no leader.", "node m2 died: disk full", "node m3 died: disk full"} {
			require.Equal(t, want, <-lines)
		}
		require.Empty(t, lines)
	})
}

func TestWatchLogsALoadOnlyWhenItsOutcomesChange(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		tally, lines := &load.Tally{CountOnly: true}, make(chan string, 100)
		f.ShowLoads(func() []control.Totals { return []control.Totals{control.TotalsOf("l", tally)} })
		go f.Watch(t.Context(), func(line string) { lines <- line })()
		time.Sleep(100 * time.Millisecond) // between two polls
		for second := range 40 {
			if second == 5 || second == 9 {
				tally.Send()
				tally.Add(outcome.Failed, 1, 0)
			}
			tally.Send()
			tally.Add(outcome.Served, 1, 7*time.Millisecond)
			time.Sleep(time.Second)
		}
		for _, want := range []string{
			`searches were served\. .* 1 served`,
			`some searches were served and some got errors\. .* 6 served, .* 1 error$`,
			`searches were served\. .* 2 errors`,
		} {
			require.Regexp(t, `^load "l": in the last 10s, `+want, <-lines)
		}
		require.Empty(t, lines)

		var sum control.Searches
		for _, s := range f.History().Samples {
			sum.Served, sum.Failed = sum.Served+s.Loads["l"].Served, sum.Failed+s.Loads["l"].Failed
			require.EqualValues(t, 7, *s.Loads["l"].P99)
		}
		require.Equal(t, control.Searches{Served: 40, Failed: 2}, sum)
	})
}
