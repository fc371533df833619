package world_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// The node that has really granted the bucket's permit must be the one that the fault hits, whatever the seed.
func TestAFaultCanNameTheOwnerOfABucket(t *testing.T) {
	testenv.Slow(t)
	owners := map[string]bool{}
	for seed, c := range []struct{ by, fault string }{
		{"group", "pause: owner of g"},
		{"group", "leave: owner of g"},
		{"group", "link: [owner of g, rest], loss: 1"},
		{"username", "crash: owner of g for ann"},
		{"username", "link: [[owner of g for ann], rest], latency: 5ms"},
		{"username", "delay: shards, by: 1s, node: owner of g for ann"},
		{"role", "fail: disk, node: owner of g for data analyst"},
		{"role", "pause: owner of g for data analyst"},
	} {
		r := run(t, fmt.Sprintf(`seed: %d
cluster: {managers: 1, data: 5}
users: {ann: [data analyst]}
groups: {g: {shared_limit: 1, by: %s}}
steps: [{at: 0s, search: s, group: g, user: ann}, {at: 1s, %s, for: 100ms}]`, seed, c.by, c.fault), func(o *world.Options) { o.Keep = 1 << 20 })
		owner, hit := grantorAndTarget(r)
		require.NotEmpty(t, owner, c.fault)
		require.Equal(t, owner, hit, c.fault)
		owners[owner] = true
	}
	require.Greater(t, len(owners), 1, "all buckets had the same owner")
}

// The profile can trim or split a name, so the bucket's key is not always the name that was sent.
func TestOwnerIsThatOfTheChargedName(t *testing.T) {
	testenv.Slow(t)
	for _, join := range []wlm.PrincipalJoin{wlm.JoinEscaped, wlm.JoinComma, wlm.JoinUnitSeparator} {
		for seed, user := range []string{"carol ", "dave  ", "smith, ann", "o,brien "} {
			r := run(t, fmt.Sprintf(`seed: %d
switches: {principal_join: %s}
cluster: {managers: 1, data: 5}
groups: {g: {shared_limit: 1, by: username}}
steps: [{at: 0s, search: s, group: g, user: "%s"}, {at: 1s, pause: "owner of g for %[3]s", for: 100ms}]`, seed, join, user),
				func(o *world.Options) { o.Keep = 1 << 20 })
			owner, hit := grantorAndTarget(r)
			require.NotEmpty(t, owner, "%q under %s", user, join)
			require.Equal(t, owner, hit, "%q under %s", user, join)
			require.Empty(t, r.Warnings, "%q under %s", user, join)
		}
	}
}

// grantorAndTarget returns the node that granted the last shared permit, and the node of the first fault.
func grantorAndTarget(r *result.Result) (owner, hit string) {
	for _, e := range r.History.Events() {
		switch {
		case e.Kind == string(probe.SharedGrant):
			owner = e.Node
		case e.Kind == history.FaultBegin && hit == "":
			hit = regexp.MustCompile(`^\w+`).FindString(string(e.Fault.Nodes))
		}
	}
	return owner, hit
}
