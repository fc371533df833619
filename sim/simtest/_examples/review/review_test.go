// Package review has a test for each of the four bugs that the review found in OpenSearch's first
// pull request for throttling. Each fails under the profile submitted, and passes under reviewed:
//
//	go test -v ./sim/simtest/_examples/review
package review

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// beforeAndAfterReview runs a test under both profiles of the pull request.
func beforeAndAfterReview(t *testing.T, options simtest.Options, test func(*testing.T, *simtest.Cluster)) {
	for _, profile := range []string{"submitted", "reviewed"} {
		t.Run(profile, func(t *testing.T) {
			options.Profile = profile
			simtest.Run(t, options, func(c *simtest.Cluster) { test(t, c) })
		})
	}
}

// As submitted, counting a 429 fails while another group's counters are written to the same HashMap.
// A catch block swallows that exception together with the 429, so the search runs without a permit.
func TestLimitHoldsWhileAnotherGroupIsRegistered(t *testing.T) {
	beforeAndAfterReview(t, simtest.Options{}, func(t *testing.T, c *simtest.Cluster) {
		c.PutGroup("m1", simtest.Group{Name: "busy", NodeLimit: 1}).Wait()
		c.Hold("m1", probe.MapWriteBegin, probe.Filter{}) // m1 stops in the middle of the write
		c.PutGroup("m1", simtest.Group{Name: "other"})
		c.AwaitHeld("m1", probe.MapWriteBegin, 1)

		c.Search(simtest.Search{Group: "busy", Takes: time.Second}).AwaitRunning()
		require.Equal(t, 429, c.Search(simtest.Search{Group: "busy"}).Wait().Status, "the second search")
	})
}

// While a node is held before its listeners, a new group's limit applies under both profiles, although the
// group has no counters yet. As submitted, the throttle then falls back to the counters of the default group.
func TestDefaultGroupIsNotChargedDuringTheLag(t *testing.T) {
	beforeAndAfterReview(t, simtest.Options{}, func(t *testing.T, c *simtest.Cluster) {
		c.Hold("m1", probe.ApplierPublished, probe.Filter{}) // m1 stops before its listeners run
		c.PutGroup("m1", simtest.Group{Name: "late", NodeLimit: 1})
		c.AwaitHeld("m1", probe.ApplierPublished, 1)

		c.Search(simtest.Search{Group: "late", Takes: time.Second}).AwaitRunning()
		require.Equal(t, 429, c.Search(simtest.Search{Group: "late"}).Wait().Status)
		require.Zero(t, c.Stats("m1", cluster.DefaultGroupID).TotalThrottled, "429s of the default group")
	})
}

// As submitted, the user's name is a header of every shard request. No response shows that, but the
// invariant principal_stays watches the traffic between the nodes. The profile has this as a known
// bug, so the test has to ask for the failure.
func TestUserNameStaysOnTheCoordinator(t *testing.T) {
	beforeAndAfterReview(t, simtest.Options{FailOnExpectedFailure: true}, func(t *testing.T, c *simtest.Cluster) {
		c.PutGroup("m1", simtest.Group{Name: "reports", NodeLimit: 1, By: "username"}).Wait()
		require.Equal(t, 200, c.Search(simtest.Search{Group: "reports", User: "mira"}).Wait().Status)
	})
}

// As submitted, names are joined with commas and split again, so "Lee, Ann" is charged to "Lee".
func TestCommaDoesNotMergeTwoUsers(t *testing.T) {
	beforeAndAfterReview(t, simtest.Options{}, func(t *testing.T, c *simtest.Cluster) {
		c.PutGroup("m1", simtest.Group{Name: "reports", NodeLimit: 1, By: "username"}).Wait()
		c.Search(simtest.Search{Group: "reports", User: "Lee, Ann", Takes: time.Second}).AwaitRunning()
		require.Equal(t, 200, c.Search(simtest.Search{Group: "reports", User: "Lee"}).Wait().Status, "Lee's only search")
	})
}
