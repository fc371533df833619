package node_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// WlmNodeThrottlingIT: each user has a bucket.
func TestUsersHaveBucketsOverHTTP(t *testing.T) {
	inSurface(t, "m1", wlm.Profile310, 1, nil, func(s *surface) {
		users := s.newGroup("users", cluster.ByUsername, 1)
		header := []string{"workloadGroupId", users}
		leave, first := s.start("m1", http.MethodPost, "/logs/_search", costs("10s"), header...)
		defer leave()
		r := s.do("m1", http.MethodPost, "/logs/_search", "", header...)
		require.Equal(t, http.StatusTooManyRequests, r.status)
		_, reason := r.failure(t)
		require.Contains(t, reason, "for username [alice]")
		require.Equal(t, http.StatusOK, s.as(s.lab.t.Context(), "bob", "m1", http.MethodPost, "/logs/_search", "", header...).status)
		require.Equal(t, http.StatusOK, (<-first).status)
	})
}

// Guards against names that are split or merged at a separator, and lookalike names that are taken
// for one. Over HTTP each name has a bucket of its own, and the same bytes always share one.
func TestEveryNameHasItsOwnBucketOverHTTP(t *testing.T) {
	names := []string{
		"a", "a,b", "a|b", `a\,b`, `a\|b`, "a:b", "username|a", `"a"`, "a ", "a\nb", "a\x00b", // separators
		"Bob", "bob", "BOB", "café", "cafe\u0301", "\u212b", "\u00c5", "I", "\u0131", "ｂｏｂ", "\u0430dmin", "admin\u200f", "\xff\xfe", // lookalikes
	}
	inLab(t, "m1", nil, func(l *lab) {
		l.index(1)
		g := l.group("m1", "analytics", cluster.ByUsername, 1)
		c := l.client()
		defer c.transport.CloseIdleConnections()
		ctx, leave := context.WithCancel(l.t.Context())
		var clients sync.WaitGroup
		for i, name := range names {
			clients.Go(func() { _, _ = c.search(ctx, "m1", name, g, "1h") })
			time.Sleep(time.Second)
			require.Equal(l.t, i+1, l.held("m1", g), "%q", name)
		}
		for _, name := range names {
			status, err := c.search(l.t.Context(), "m1", name, g, "0ms")
			require.NoError(l.t, err)
			require.Equal(l.t, http.StatusTooManyRequests, status, "%q", name)
		}
		require.EqualValues(l.t, len(names), l.throttledCount("m1", g))
		leave()
		clients.Wait()
		time.Sleep(time.Second)
		l.requireNoPermit()
	})
}

// Guards against unbounded memory for per-user buckets. Users of the past leave no bucket, whether
// they were served, refused or gone, and a name over the maximum is refused.
func TestPastUsersLeaveNoBucketOnANode(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		l.index(1)
		g := l.group("m1", "analytics", cluster.ByUsername, 1)
		users := testenv.Iterations(20_000, 200_000)
		if testing.Short() {
			users = 2_000 // enough for the race detector
		}
		before := heap()
		var clients sync.WaitGroup
		for client := range 64 {
			clients.Go(func() {
				for u := client; u < users; u += 64 {
					if err := l.search(l.t.Context(), "m1", fmt.Sprintf("user-%d", u), g, 0).err; err != nil {
						l.t.Errorf("user %d: %v", u, err)
					}
				}
			})
		}
		clients.Wait()
		for u := range testenv.Iterations(1_000, 10_000) {
			user := fmt.Sprintf("gone-%d", u)
			leave, done := l.hold("m1", user, g)
			require.True(l.t, throttled(l.search(l.t.Context(), "m1", user, g, 0).err))
			leave()
			<-done
		}
		l.requireNoPermit()
		require.Less(l.t, heap(), before+8<<20, "the heap is where it began, but for a few MB")

		c := l.client()
		defer c.transport.CloseIdleConnections()
		for range 10 {
			status, err := c.search(l.t.Context(), "m1", strings.Repeat("n", 1<<20), g, "0ms")
			require.NoError(l.t, err)
			require.Equal(l.t, http.StatusBadRequest, status)
		}
	})
}

// Section 1.5 of the reference: a limit by user or role is refused, by the node
// that takes the request and by the leader, where nobody is ever named; a whole
// group's limit is not, and neither is the form of the pull request.
func TestALimitByUserNeedsWhoNamesThem(t *testing.T) {
	const refusal = "throttling.by [username] needs a principal attribute provider (the security plugin) to be installed, otherwise the limit can never be enforced. Omit [by] to use whole-group throttling instead."
	for _, row := range []struct {
		profile, blind string // nodes that nobody is named to
		refused        bool
	}{
		{wlm.Profile310, "m1 d1", true},
		{wlm.Profile310, "d1", true},
		{wlm.Profile310, "m1", true},
		{wlm.Profile310, "", false},
		{wlm.ProfileReviewed, "m1 d1", false},
	} {
		inLab(t, "m1 d1", func(c *node.Config) {
			switches, err := wlm.Profile(row.profile)
			require.NoError(t, err)
			c.Switches, c.REST.NoPrincipals = switches, strings.Contains(row.blind, c.Name)
		}, func(l *lab) {
			key := cluster.KeyAttribute
			if row.profile == wlm.Profile310 {
				key = cluster.KeyBy
			}
			l.mustPropose("d1", key.Create(newGroup(node.NewID(seedOf("whole")), "whole", cluster.ByGroup, 1).Group))
			_, err := l.propose("d1", key.Create(newGroup(node.NewID(seedOf("users")), "users", cluster.ByUsername, 1).Group))
			_, updated := l.propose("d1", key.Update(cluster.UpdateGroup{Name: "whole", Throttling: cluster.ThrottlingPatch{Attribute: cluster.Give(cluster.ByUsername)}}))
			for _, err := range []error{err, updated} {
				if row.refused {
					require.EqualError(l.t, err, refusal)
					require.Equal(l.t, cluster.IllegalArgument, cluster.KindOf(err))
				} else {
					require.NoError(l.t, err)
				}
			}
		})
	}
}
