package control_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/control"
)

// scripted is a watched cluster of three voters whose reports the test writes. At first m1 leads it.
type scripted struct {
	fixture
	mu      sync.Mutex
	reports map[string]control.Report
	lines   []string
}

var allNodes = []string{"m1", "m2", "m3"}

func withScripted(t *testing.T, test func(*testing.T, *scripted)) {
	synctest.Test(t, func(t *testing.T) {
		c := &scripted{reports: map[string]control.Report{}}
		var nodes []control.Node
		for _, name := range allNodes {
			c.reports[name] = control.Report{
				Ready: true, Leader: "m1", Published: 1, Mode: cluster.Enabled,
				Voters: map[string]bool{"m1": true, "m2": true, "m3": true},
			}
			call := func(context.Context, control.Call) (*control.Report, error) {
				c.mu.Lock()
				defer c.mu.Unlock()
				return new(c.reports[name]), nil
			}
			nodes = append(nodes, control.Node{Name: name, First: &control.Instance{
				Addresses: []string{name}, Call: call, Kill: func() {}, Close: func() error { return nil },
				Pause: func() (func(), error) { return func() {}, nil },
			}})
		}
		c.fixture = fixture{Controller: control.New(nodes, true), t: t}
		defer c.Close()
		go c.Watch(t.Context(), func(line string) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.lines = append(c.lines, line)
		})()
		time.Sleep(100 * time.Millisecond) // between two polls
		test(t, c)
	})
}

// publish gives some nodes a new state version, which is a changed copy of the first one's.
func (c *scripted) publish(change func(*control.Report), nodes ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.reports[nodes[0]]
	r.Published++
	change(&r)
	for _, name := range nodes {
		c.reports[name] = r
	}
}

// logAfter waits, and returns the lines that were logged since its last call.
func (c *scripted) logAfter(d time.Duration) (lines []string) {
	time.Sleep(d)
	c.mu.Lock()
	defer c.mu.Unlock()
	lines, c.lines = c.lines, nil
	return lines
}

func (c *scripted) status() *control.Status { return c.Status(c.t.Context()) }

func inject(f *control.InjectedFailure) func(*control.Report) {
	return func(r *control.Report) { r.InjectedFailure = f }
}

const howToEnd = " To end it now, send DELETE /_wlmsim/throttle to any node."

func TestInjectedFailureIsShownUntilEveryNodeHasEndedIt(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		require.Empty(t, c.status().Injected)
		const note = `An injected failure of kind "throttle" is in force: all searches get a 429 that the nodes do not count.` + howToEnd
		for _, id := range []string{"first", "second"} {
			c.publish(inject(&control.InjectedFailure{ID: id, Kind: "throttle", Share: 1}), allNodes...)
			require.Equal(t, note, c.do("heal", control.Request{}).Injected)
			require.Equal(t, []string{note}, c.logAfter(time.Second))

			c.publish(inject(nil), "m1", "m2")
			require.Equal(t, "An injected failure that has ended is still in the outdated cluster state of m3.", c.status().Injected)
			require.Equal(t, []string{`the injected failure of kind "throttle" has ended`}, c.logAfter(time.Second))
			c.publish(inject(nil), allNodes...)
			require.Empty(t, c.status().Injected)
		}
		require.Len(t, c.History().Changes, 4)
	})
}

func TestInjectedFailureRunsOutWhileItsNodesArePaused(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		until := time.Now().Add(5 * time.Second).UnixMilli()
		f := &control.InjectedFailure{ID: "a", Kind: "slow", Next: 3, User: "alice", Share: 0.07, UntilMs: until}
		c.publish(inject(f), allNodes...)
		require.Equal(t, `An injected failure of kind "slow" is in force: 7% of the searches of user "alice" are slowed down. `+
			"It ends after it has affected 3 more searches, or in 5s."+howToEnd, c.status().Injected)

		c.do("pause", control.Request{Node: "all"})
		require.Contains(t, c.logAfter(6*time.Second), `the injected failure of kind "slow" has ended`)
		require.Empty(t, c.status().Injected)
	})
}

func TestInjectedFailureDoesNotEndWithItsNodes(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.publish(inject(&control.InjectedFailure{ID: "a", Kind: "pool", Share: 1}), allNodes...)
		require.Len(t, c.logAfter(time.Second), 1)
		c.do("kill", control.Request{Node: "all"})
		require.NotContains(t, c.logAfter(time.Second), `the injected failure of kind "pool" has ended`)
	})
}
