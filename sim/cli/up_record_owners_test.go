package cli

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// manyBuckets is so large that no seed gives every bucket its live owner by chance.
const manyBuckets = 40

// liveOwners lets each of [manyBuckets] users, each with a role of its own, hold a shared permit. It returns the node
// that has granted each permit, by the bucket's user or role.
func (c *controlled) liveOwners(groupID string) map[string]string {
	ctx, giveUp := context.WithCancel(c.t.Context())
	client := load.Client{HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	var searches sync.WaitGroup
	for i := range manyBuckets {
		m := searchTaking("90s", groupID)
		m.User, m.Roles = fmt.Sprint("user", i), []string{fmt.Sprint("role", i)}
		searches.Go(func() {
			for ctx.Err() == nil { // On a busy machine, the owner can respond too late, which gives a 429.
				client.DoAt(ctx, c.Nodes[1].URL, m)
			}
		})
	}

	owners := map[string]string{}
	c.await(func(s *control.Status) bool {
		for _, n := range s.Nodes {
			for _, bucket := range n.Buckets {
				owners[bucket.Principal] = n.Name
			}
		}
		return len(owners) == manyBuckets
	})
	giveUp()
	searches.Wait()
	c.await(func(s *control.Status) bool { return s.Node("m2").InFlight == 0 })
	return owners
}

// replayedOwners runs a recording, and returns the node that has granted each user's shared permit.
func replayedOwners(t *testing.T, path string, set ...string) map[string]string {
	f, err := scenario.Read(path, set...)
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{Keep: 1 << 20})
	require.NoError(t, err)

	owners, users := map[string]string{}, map[string]string{}
	for _, e := range r.History.Events() {
		switch e.Kind {
		case history.RequestSent:
			user, _, _ := history.SplitPrincipal(e.Detail)
			users[e.Search] = r.Names[user]
		case string(probe.SharedGrant):
			owners[users[e.Search]] = e.Node
		}
	}
	return owners
}

func TestReplayHasTheLiveOwnerOfEveryBucket(t *testing.T) {
	t.Parallel()
	dir, path := t.TempDir(), filepath.Join(t.TempDir(), "r.yaml")
	c := startControlled(t, "--data-dir", dir, "--record", path)
	byUser := c.liveOwners(c.limit("g", "0 --shared-limit 100 --by username"))
	c.interrupt()

	for seed := range 3 {
		require.Equal(t, byUser, replayedOwners(t, path, fmt.Sprint("seed=", seed)))
	}
	require.NotEqual(t, byUser, replayedOwners(t, path, "group_ids={}"), "without the key, the seed chooses the owners")

	// Make a fix live, on the same cluster, that gives the group other buckets.
	c = startControlled(t, "--data-dir", dir)
	byRole := map[string]string{}
	for role, owner := range c.liveOwners(c.limit("g", "0 --shared-limit 100 --by role")) {
		byRole[strings.Replace(role, "role", "user", 1)] = owner
	}
	require.Equal(t, byRole, replayedOwners(t, path, "groups.g.by=role"))
}
