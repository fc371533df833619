package followers_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/node/internal/followers"
	"github.com/wlmsim/wlmsim/sim/node/internal/wake"
)

func await(ctx context.Context, d time.Duration, changed <-chan struct{}) error {
	select {
	case <-changed:
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestCheckerNeedsConsecutiveFailures(t *testing.T) {
	silent := context.DeadlineExceeded
	for _, c := range []struct {
		name      string
		responses []error // All later checks pass.
		ping      error
		removals  int
		want      gossip.Liveness
	}{
		{"two failures", []error{silent, silent}, silent, 0, gossip.LivenessAlive},
		{"three failures", []error{silent, silent, silent}, silent, 1, gossip.LivenessDead},
		{"a response in between", []error{silent, silent, nil, silent, silent}, silent, 0, gossip.LivenessAlive},
		{"a busy member", []error{silent, silent, gossip.ErrBusy}, silent, 0, gossip.LivenessAlive},
		{"a dead member responds to a ping", []error{silent, silent, silent}, nil, 1, gossip.LivenessAlive},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := &fakeGossip{pingErr: c.ping}
				responses, removals := c.responses, 0
				checker := followers.NewChecker(followers.Config{
					Leader: "m1", Term: 2, Gossip: g, Changed: wake.NewSignal(),
					Interval: time.Second, Timeout: time.Second, MaxFailures: 3, Await: await,
					Send: func(context.Context, string, followers.Check) (err error) {
						if len(responses) > 0 {
							err, responses = responses[0], responses[1:]
						}
						return err
					},
					DeclareDead: func(_ context.Context, p followers.Process) {
						removals++
						g.SetLiveness(p.Name, p.Started, gossip.LivenessDead)
					},
				})
				ctx, cancel := context.WithTimeout(t.Context(), 10500*time.Millisecond)
				defer cancel()
				checker.Run(ctx)
				checker.Wait()
				require.Equal(t, c.removals, removals)
				require.Equal(t, c.want, g.verdictOnD1())
			})
		})
	}
}
