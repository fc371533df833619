package simtest_test

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// A saved schedule counts the steps of each goroutine, and the locks and atomic operations inside a call of a node
// are among them. So it no longer replays if a change adds one, removes one, or moves one into a package that is
// preemptible. The schedules below are those that 0.20.0 prints.
func TestSavedSchedulesKeepTheirSteps(t *testing.T) {
	search := simtest.Search{Group: "g", User: "alice"}
	for _, row := range []struct {
		name     string
		call     func(*simtest.SingleNode)
		schedule string
	}{
		{"Search", func(n *simtest.SingleNode) { n.Search(search).Wait() }, "body#12:g8"},
		{"Cancel", func(n *simtest.SingleNode) { n.Search(slow).Cancel() }, "body#11:g6"},
		{"AwaitRunning", func(n *simtest.SingleNode) { n.Search(slow).AwaitRunning() }, "body#12:g8"},
		{"PutGroup", func(n *simtest.SingleNode) { n.PutGroup(simtest.Group{Name: "g", NodeLimit: 2}).Wait() }, "body#14:g8"},
		{"GetGroups", func(n *simtest.SingleNode) { n.GetGroups() }, "body#11:g6"},
		{"Stats", func(n *simtest.SingleNode) { n.Stats("g") }, "body#39:g6"},
		{"Permits", func(n *simtest.SingleNode) { n.Permits("g") }, "body#14:g6"},
		{"Ask for stats", func(n *simtest.SingleNode) { n.Ask("get_stats: g, id: seen") }, "body#13:g8"},
		{"Ask for a multi-search", func(n *simtest.SingleNode) { n.Ask("search: s, group: g, searches: 2") }, "body#11:g11"},
		{"Ask for a rule", func(n *simtest.SingleNode) { n.Ask("put_rule: r, group: g, indices: [logs], id: put") }, "body#13:g8"},
	} {
		t.Run(row.name, func(t *testing.T) {
			failure := interleaved(t, interleave.Options{}, simtest.Options{Scenario: limitOfOne}, func(t testing.TB, n *simtest.SingleNode) {
				raceAfter(t, func() { row.call(n) })
			})
			require.Regexp(t, replayed, failure)
			require.Equal(t, row.schedule, replayed.FindStringSubmatch(failure)[1])
		})
	}
}

// raceAfter makes a call, and then has a race that fails the test in only one place. The schedule of that failure
// therefore says how many steps the call has taken.
func raceAfter(t testing.TB, call func()) {
	call()
	var isBusy atomic.Bool
	var reader sync.WaitGroup
	reader.Go(func() {
		if isBusy.Load() {
			t.Error("the reader ran between the two stores")
		}
	})
	isBusy.Store(true)
	isBusy.Store(false)
	reader.Wait()
}
