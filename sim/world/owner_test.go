package world_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/world"
)

// The node that has really granted the bucket's permit must be the one that the fault hits, whatever the seed.
func TestAFaultCanNameTheOwnerOfABucket(t *testing.T) {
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
		var owner, hit string
		for _, e := range r.History.Events() {
			switch {
			case e.Kind == string(probe.SharedGrant):
				owner = e.Node
			case e.Kind == history.FaultBegin && hit == "":
				hit = regexp.MustCompile(`^\w+`).FindString(string(e.Fault.Nodes))
			}
		}
		require.NotEmpty(t, owner, c.fault)
		require.Equal(t, owner, hit, c.fault)
		owners[owner] = true
	}
	require.Greater(t, len(owners), 1, "all buckets had the same owner")
}
