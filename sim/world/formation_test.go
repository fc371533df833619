package world_test

import (
	"fmt"
	"testing"
)

// The versions are those of release d47edae, which added the nodes one by one.
func TestNewClusterIsCompleteAtTheFirstStep(t *testing.T) {
	for _, test := range []struct {
		cluster          string
		members, version int
	}{
		{"managers: 1, data: 1", 2, 5},
		{"managers: 3, data: 3", 6, 9},
		{"managers: 5, data: 4, coordinators: 2", 11, 14},
		{"managers: 3, data: 12, indices: {a: {shards: 30}, b: {shards: 2}}", 15, 19},
		{"managers: 3, data: 3, latency: 200ms", 6, 9},
		{"managers: 3, data: 9, loss: 0.2", 12, 15},
	} {
		t.Run(test.cluster, func(t *testing.T) {
			holds(t, run(t, fmt.Sprintf(`
cluster: {%s}
groups: {g: {shared_limit: 2}}
steps:
  - {at: 0s, expect: state.m1.version == %[2]d && state.d1.version == %[2]d}
  - {at: 0s, expect: state.m1.members == %[3]d && state.d1.members == %[3]d}
`, test.cluster, test.version, test.members)))
		})
	}
}
