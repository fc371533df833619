package control_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// waitingNode records when it gets the calls of a barrier.
type waitingNode struct {
	report func() (*control.Report, error)

	mu                sync.Mutex
	refreshed, opened time.Time
}

func addNode(b *control.Barrier, name string, report func() (*control.Report, error)) *waitingNode {
	n := &waitingNode{report: report}
	b.Add(name, &control.Instance{Call: func(_ context.Context, c control.Call) (*control.Report, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if c.RefreshRules {
			n.refreshed = time.Now()
		}
		if c.OpenBarrier {
			n.opened = time.Now()
		}
		return n.report()
	}})
	return n
}

func emptyReport() (*control.Report, error) { return &control.Report{}, nil }

func TestBarrierOpensEarlyOnlyAfterTenSecondsWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := control.NewBarrier()
		defer b.Close()
		stalls := make(chan time.Time, 2)
		b.OpenOnStall(func() { stalls <- time.Now() })
		time.Sleep(time.Minute) // The first node is slow to start.
		first := addNode(b, "m1", emptyReport)
		time.Sleep(9 * time.Second)
		second := addNode(b, "m2", emptyReport)
		for range 5 {
			time.Sleep(9 * time.Second)
			b.Progress()
		}
		want := time.Now().Add(10 * time.Second)
		time.Sleep(time.Minute)
		late := addNode(b, "m3", emptyReport)
		synctest.Wait()

		require.Len(t, stalls, 1)
		require.Equal(t, []time.Time{want, want, want, time.Now()}, []time.Time{<-stalls, first.opened, second.opened, late.opened})
	})
}

func TestBarrierWaitsUntilEveryNodeCanUseTheSetup(t *testing.T) {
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
				b := control.NewBarrier()
				defer b.Close()
				m1 := addNode(b, "m1", func() (*control.Report, error) { return &settled, nil })
				m2 := addNode(b, "m2", func() (*control.Report, error) {
					if time.Since(began) < row.lasts {
						return &row.earlier, nil
					}
					return &settled, nil
				})
				addNode(b, "m3", func() (*control.Report, error) { return nil, errors.New("the process has exited") })

				require.NoError(t, b.Open(t.Context()))
				synctest.Wait()

				require.WithinDuration(t, began.Add(row.want), m1.opened, 100*time.Millisecond)
				require.WithinDuration(t, began.Add(row.want), m2.opened, 100*time.Millisecond)
				require.Equal(t, began, m1.refreshed)
				require.WithinDuration(t, began.Add(row.want), m2.refreshed, 100*time.Millisecond)
			})
		})
	}
}

func TestFrozenNodeDoesNotHideTheOtherUnreadyNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := control.NewBarrier()
		defer b.Close()
		add := func(name string, respondsAfter time.Duration, ready bool) {
			b.Add(name, &control.Instance{Call: func(ctx context.Context, _ control.Call) (*control.Report, error) {
				select {
				case <-time.After(respondsAfter):
					return &control.Report{Ready: ready}, nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}})
		}
		add("m1", time.Hour, false)
		add("m2", time.Second, true)
		add("m3", time.Second, false)

		lines := b.Unready()
		require.Len(t, lines, 2)
		require.Equal(t, "m1 did not say what it waits for: context deadline exceeded", lines[0])
		require.Contains(t, lines[1], "m3 is not ready yet")
	})
}

func TestClosingTheListenerOfABarrierEndsAccept(t *testing.T) {
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	listener := control.NewBarrier().Listener(plain)
	ended := make(chan error)
	go func() {
		_, err := listener.Accept()
		ended <- err
	}()
	require.NoError(t, listener.Close())
	require.ErrorIs(t, <-ended, net.ErrClosed)
}
