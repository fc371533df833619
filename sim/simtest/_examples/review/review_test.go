// Package review has a test for each of the four bugs that the review found in OpenSearch's first
// pull request for throttling. Each fails under the profile submitted, and passes under reviewed:
//
//	go test -v ./sim/simtest/_examples/review
package review

import (
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// As submitted, counting a 429 fails while another group's counters are written to the same HashMap.
// A catch block swallows that exception together with the 429, so the search runs without a permit.
func TestLimitHoldsWhileAnotherGroupIsRegistered(t *testing.T) {
	for _, profile := range []string{"submitted", "reviewed"} {
		t.Run(profile, func(t *testing.T) {
			options := simtest.Options{Profile: profile, Scenario: "groups: {busy: {node_limit: 1}}"}
			simtest.Run(t, options, func(c *simtest.Cluster) {
				c.Hold("m1", probe.MapWriteBegin, probe.Filter{}) // m1 stops in the middle of the write
				c.Begin("put_group: other")
				c.AwaitHeld("m1", probe.MapWriteBegin, 1)

				c.Search(simtest.Search{Group: "busy", Takes: 5 * time.Second})
				time.Sleep(time.Second) // simulated; that search now holds the permit
				c.Search(simtest.Search{ID: "second", Group: "busy"}).Wait()
				c.Expect("second.status == 429")
			})
		})
	}
}

// During the registration lag, a new group's limit applies although the group has no counters yet. As
// submitted, the throttle then falls back to the counters of the default group.
func TestDefaultGroupIsNotChargedDuringTheLag(t *testing.T) {
	for _, profile := range []string{"submitted", "reviewed"} {
		t.Run(profile, func(t *testing.T) {
			simtest.Run(t, simtest.Options{Profile: profile}, func(c *simtest.Cluster) {
				c.Hold("m1", probe.ApplierPublished, probe.Filter{}) // m1 stops before its listeners run
				c.Begin("put_group: late, node_limit: 1")
				c.AwaitHeld("m1", probe.ApplierPublished, 1)

				c.Search(simtest.Search{Group: "late", Takes: 5 * time.Second})
				time.Sleep(time.Second) // simulated; that search now holds the permit
				c.Search(simtest.Search{ID: "second", Group: "late"}).Wait()
				c.Expect("second.status == 429", "stats.m1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0")
			})
		})
	}
}

// As submitted, the user's name is a header of every shard request. No response shows that, but the
// invariant principal_stays watches the traffic between the nodes. The profile has this as a known
// bug, so the test has to ask for the failure.
func TestUserNameStaysOnTheCoordinator(t *testing.T) {
	const perUser = "groups: {reports: {node_limit: 1, by: username}}"
	for _, profile := range []string{"submitted", "reviewed"} {
		t.Run(profile, func(t *testing.T) {
			options := simtest.Options{Profile: profile, Scenario: perUser, FailOnExpectedFailure: true}
			simtest.Run(t, options, func(c *simtest.Cluster) {
				c.Search(simtest.Search{ID: "first", Group: "reports", User: "mira"}).Wait()
				c.Expect("first.status == 200")
			})
		})
	}
}

// As submitted, names are joined with commas and split again, so "Lee, Ann" is charged to "Lee".
func TestCommaDoesNotMergeTwoUsers(t *testing.T) {
	const perUser = "groups: {reports: {node_limit: 1, by: username}}"
	for _, profile := range []string{"submitted", "reviewed"} {
		t.Run(profile, func(t *testing.T) {
			simtest.Run(t, simtest.Options{Profile: profile, Scenario: perUser}, func(c *simtest.Cluster) {
				c.Search(simtest.Search{Group: "reports", User: "Lee, Ann", Takes: 5 * time.Second})
				time.Sleep(time.Second) // simulated; that search now holds its permit

				lee := c.Search(simtest.Search{Group: "reports", User: "Lee"}).Wait()
				if lee.Status != 200 {
					t.Errorf("Lee's only search got %d, want 200", lee.Status)
				}
			})
		})
	}
}
