package control_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/control"
)

// gatedNode records when it gets the calls of a gate.
type gatedNode struct {
	report func() (*control.Report, error)

	mu                sync.Mutex
	refreshed, opened time.Time
}

func addNode(g *control.Gate, name string, report func() (*control.Report, error)) *gatedNode {
	n := &gatedNode{report: report}
	g.Add(name, &control.Instance{Call: func(_ context.Context, c control.Call) (*control.Report, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if c.RefreshRules {
			n.refreshed = time.Now()
		}
		if c.OpenGate {
			n.opened = time.Now()
		}
		return n.report()
	}})
	return n
}

func emptyReport() (*control.Report, error) { return &control.Report{}, nil }

func TestGateOpensEarlyOnlyAfterTenSecondsWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := control.NewGate()
		defer g.Close()
		stalls := make(chan time.Time, 2)
		g.OpenOnStall(func() { stalls <- time.Now() })
		time.Sleep(time.Minute) // The first node is slow to start.
		first := addNode(g, "m1", emptyReport)
		time.Sleep(9 * time.Second)
		second := addNode(g, "m2", emptyReport)
		for range 5 {
			time.Sleep(9 * time.Second)
			g.Progress()
		}
		want := time.Now().Add(10 * time.Second)
		time.Sleep(time.Minute)
		late := addNode(g, "m3", emptyReport)
		synctest.Wait()

		require.Len(t, stalls, 1)
		require.Equal(t, []time.Time{want, want, want, time.Now()}, []time.Time{<-stalls, first.opened, second.opened, late.opened})
	})
}

func TestGateWaitsUntilEveryNodeCanUseTheSetup(t *testing.T) {
	both := control.Membership{"m1": true, "m2": true}
	settled := control.Report{Published: 5, Notified: 5, Membership: both}
	for _, row := range []struct {
		name    string
		earlier control.Report // of m2
		lasts   time.Duration
		want    time.Duration
	}{
		{"it lacks the last write", control.Report{Published: 4, Notified: 4, Membership: both}, time.Second, time.Second},
		{"it is in the registration lag", control.Report{Published: 5, Notified: 4, Membership: both}, time.Second, time.Second},
		{"it has not met its peer", control.Report{Published: 5, Notified: 5, Membership: control.Membership{"m2": true}}, time.Second, time.Second},
		{"it never catches up", control.Report{}, time.Hour, control.StallTimeout},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				g := control.NewGate()
				defer g.Close()
				m1 := addNode(g, "m1", func() (*control.Report, error) { return &settled, nil })
				m2 := addNode(g, "m2", func() (*control.Report, error) {
					if time.Since(began) < row.lasts {
						return &row.earlier, nil
					}
					return &settled, nil
				})
				addNode(g, "m3", func() (*control.Report, error) { return nil, errors.New("the process has exited") })

				require.NoError(t, g.Open(t.Context()))
				synctest.Wait()
				require.Equal(t, row.want, m1.opened.Sub(began))
				require.Equal(t, row.want, m2.opened.Sub(began))
				require.Equal(t, began, m1.refreshed)
				if row.want == row.lasts {
					require.Equal(t, row.want, m2.refreshed.Sub(began))
				}
			})
		})
	}
}

func TestClosingAGatedListenerEndsAccept(t *testing.T) {
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	listener := control.NewGate().Listener(plain)
	ended := make(chan error)
	go func() {
		_, err := listener.Accept()
		ended <- err
	}()
	require.NoError(t, listener.Close())
	require.ErrorIs(t, <-ended, net.ErrClosed)
}
