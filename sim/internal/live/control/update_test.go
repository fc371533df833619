package control_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// update starts an update, and gives it a second. Its name and its node, or else its error, go to outcomes.
func (c *scripted) update(ctx context.Context, name string, outcomes chan<- string) {
	go func() {
		err := c.SendUpdate(ctx, func(node *control.NodeStatus, _ *control.Status) error {
			outcomes <- name + " to " + node.Name
			return nil
		})
		if err != nil {
			outcomes <- err.Error()
		}
	}()
	time.Sleep(time.Second)
}

func TestUpdateNeverGoesToAnIsolatedNode(t *testing.T) {
	for fault, request := range map[string]control.Request{"pause": {Node: "m1"}, "partition": {Sides: [][]string{{"m1"}}}} {
		run := func(name string, test func(*testing.T, *scripted, chan string)) {
			t.Run(fault+", "+name, func(t *testing.T) {
				withScripted(t, func(t *testing.T, c *scripted) {
					c.do(fault, request)
					test(t, c, make(chan string, 3))
				})
			})
		}

		run("election", func(t *testing.T, c *scripted, outcomes chan string) {
			c.update(t.Context(), "first", outcomes)
			c.follow("", allNodes...)
			c.update(t.Context(), "second", outcomes)
			require.Empty(t, outcomes)

			c.publish(func(r *control.Report) { r.Leader, r.Term = "m3", 2 }, "m2", "m3")
			c.update(t.Context(), "third", outcomes)
			require.Equal(t, []string{"first to m3", "second to m3", "third to m3"}, []string{<-outcomes, <-outcomes, <-outcomes})
		})
		run("heal", func(t *testing.T, c *scripted, outcomes chan string) {
			ctx, disconnect := context.WithCancel(t.Context())
			c.update(ctx, "abandoned", outcomes)
			c.update(t.Context(), "awaited", outcomes)
			disconnect()
			require.Contains(t, <-outcomes, "nothing was changed")
			c.do("heal", control.Request{})
			require.Equal(t, "awaited to m1", <-outcomes)
		})
		run("no election", func(t *testing.T, c *scripted, outcomes chan string) {
			c.update(t.Context(), "first", outcomes)
			require.Contains(t, <-outcomes, "nothing was changed, because no leader could take the update")
		})
	}
}

func TestUpdateDoesNotWaitForAnIsolatedFollower(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.do("pause", control.Request{Node: "m2"})
		c.do("partition", control.Request{Sides: [][]string{{"m2"}}})
		outcomes := make(chan string, 1)
		c.update(t.Context(), "first", outcomes)
		require.Len(t, outcomes, 1)
		require.Equal(t, "first to m1", <-outcomes)
	})
}
