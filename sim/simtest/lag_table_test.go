package simtest_test

import (
	"context"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// nodeWithLateGroup starts a node, and begins to create the group "late". The listener sets known after the
// delay. Until then, the limiter throttles every search.
func nodeWithLateGroup(t testing.TB, delay time.Duration) (n *simtest.SingleNode, known *atomic.Bool) {
	n, known = nodeWithRegistry(t, delay)
	n.PutGroup(lateGroup)
	return n, known
}

var lateGroup = simtest.Group{Name: "late", NodeLimit: 1}

func nodeWithRegistry(t testing.TB, delay time.Duration) (*simtest.SingleNode, *atomic.Bool) {
	var known, held atomic.Bool
	change := func(_, next *cluster.State) error {
		if next.GroupNamed("late") != nil {
			time.Sleep(delay)
			known.Store(true)
		}
		return nil
	}
	acquire := func(context.Context, wlm.Bucket, int) (func(), bool) {
		return func() { held.Store(false) }, known.Load() && held.CompareAndSwap(false, true)
	}
	plugin := func(context.Context, string) simtest.Plugin {
		return simtest.Plugin{Limiter: limiterFunc(acquire), Listeners: []applier.Listener{{Name: "mine", Change: change}}}
	}
	return simtest.Node(t, simtest.Options{Scenario: limitOfOne, Plugin: plugin}), &known
}

// bracketOf returns the marks in the margin of a table, with one │ for each series of them.
func bracketOf(report string) string {
	marks := regexp.MustCompile(`[┌├│┤└]`).FindAllString(report, -1)
	return regexp.MustCompile(`│+`).ReplaceAllString(strings.Join(marks, ""), "│")
}

func TestTableDrawsTheLagInWhichTheUsersCodeRan(t *testing.T) {
	for _, row := range []struct {
		name          string
		body          func(testing.TB)
		bracket, want string
	}{
		{"limiter", func(t testing.TB) {
			n, _ := nodeWithLateGroup(t, 0)
			status := n.Search(simtest.Search{Group: "late"}).Wait().Status
			time.Sleep(time.Second)
			require.Equal(t, 200, status)
		}, "┌│└", `(?s)lag ┌[^\n]*publishes a state.*│[^\n]*Bool.Load at\s+simtest.*\(listener\).*└[^\n]*has notified`},
		{"test reads its listener", func(t testing.TB) {
			n, known := nodeWithLateGroup(t, 0)
			_, published := n.GetGroups()["late"]
			require.False(t, published && !known.Load())
		}, "┌│", `│.*Bool.Load`},
		{"slow listener", func(t testing.TB) {
			_, known := nodeWithLateGroup(t, 20*time.Second)
			time.Sleep(10 * time.Second)
			require.True(t, known.Load())
		}, "┌│", `PutGroup\(.*\) was still in progress`},
		{"shortened table", func(t testing.TB) {
			n, _ := nodeWithLateGroup(t, 2*time.Second)
			time.Sleep(time.Second)
			for range 130 {
				n.Search(simtest.Search{Group: "late"}).Wait()
			}
			time.Sleep(2 * time.Second)
			t.Fail()
		}, "┌│└", `│ +…`},
		{"second of two lags", func(t testing.TB) {
			n, _ := nodeWithLateGroup(t, 2*time.Second)
			n.PutGroup(simtest.Group{Name: "g", NodeLimit: 2})
			time.Sleep(3 * time.Second)
			t.Fail()
		}, "┌│", `(?s)advances to 2s.*lag ┌`},
		{"two nodes", func(t testing.TB) {
			first, _ := nodeWithRegistry(t, 2*time.Second)
			nodeWithLateGroup(t, 4*time.Second)
			time.Sleep(time.Second)
			first.PutGroup(lateGroup)
			time.Sleep(time.Second)
			time.Sleep(3 * time.Second)
			t.Fail()
		}, "┌│├│┤│└", `┤.*has notified`},
		{"only the listener", func(t testing.TB) {
			n, _ := nodeWithRegistry(t, time.Second)
			n.PutGroup(lateGroup).Wait()
			t.Fail()
		}, "", `Bool.Store`},
	} {
		// Without the applier among the packages, the edges of a lag are no steps of their own.
		for _, packages := range [][]string{nil, {"github.com/wlmsim/wlmsim/sim/simtest"}} {
			t.Run(row.name, func(t *testing.T) {
				bounds := interleave.Options{Packages: packages}
				report := interleavedBody(t, bounds, row.body).text
				require.Equal(t, row.bracket, bracketOf(report), report)
				require.Regexp(t, row.want, report)

				t.Setenv(gotest.ScheduleVariable, replayed.FindStringSubmatch(report)[1])
				require.Equal(t, row.bracket, bracketOf(interleavedBody(t, bounds, row.body).text))
			})
		}
	}
}
