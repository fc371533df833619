//go:build exact

package growth_test

import (
	"fmt"
	"strconv"
	"strings"
)

// dimension is a way in which a scenario can grow.
type dimension struct {
	name string
	// size is the smaller of the two sizes that are compared.
	size int
	// scenario returns a file of size n. Where one search should cost the same at any size, the number of
	// searches grows with n too, so that a scan for each search shows as quadratic growth.
	scenario func(n int) string

	// A dimension that must grow faster than linearly has a reason, which docs/reference/limits.md repeats, and a
	// bound of its own in place of [maxLinearExcess].
	reason    string
	maxExcess float64
}

func dimensions() []dimension {
	return []dimension{
		{name: "rules", size: 20, scenario: manyRules},
		{name: "groups behind a paused node", size: 4, scenario: manyStalledGroups},
		{name: "roles", size: 100, scenario: manyRoles},
		{name: "loads", size: 50, scenario: manyLoads},
		{
			name: "indices", size: 200, scenario: manyIndices, maxExcess: 2.3,
			reason: "each new cluster state copies the list that changed, and `states_immutable` rereads every entry",
		},
		{name: "shared permits", size: 150, scenario: manySharedPermits},
		{name: "users", size: 200, scenario: manyUsers},
		{name: "shards", size: 100, scenario: manyShards},
		{name: "steps", size: 200, scenario: manySteps},
		{name: "faults", size: 30, scenario: manyFaults},
		{name: "duration", size: 30, scenario: manySeconds},
		{name: "expectations on periods", size: 15, scenario: manyPeriods},
	}
}

const (
	smallCluster = "cluster: {managers: 1, data: 2, coordinators: 1}\n"
	oneGroup     = "groups: {g: {node_limit: 2}}\n"
)

// numbered returns n copies of an item, separated by commas. Each has its number, from 1, in place of #.
func numbered(n int, item string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(item, "#", strconv.Itoa(i+1))
	}
	return strings.Join(items, ", ")
}

func manyRules(n int) string {
	return smallCluster + oneGroup + fmt.Sprintf(`
rules: {%s}
load: {l: {users: %d, index: logs, rate: %[2]d/s, for: 5s}}`, numbered(n, "r#: {group: g, users: [user-#]}"), n)
}

func manyStalledGroups(n int) string {
	return fmt.Sprintf(`
cluster: {managers: 1, data: 2, coordinators: 1, failure_detection: opensearch}
groups: {%s}
load: {%s}
steps: [{at: 1s, pause: d1, for: 12s}]`,
		numbered(n, "g#: {node_limit: 50}"), numbered(n, "l#: {group: g#, rate: 10/s, for: 14s}"))
}

func manyRoles(n int) string {
	return smallCluster + fmt.Sprintf(`
users: {u: [%s]}
groups: {g: {node_limit: 2, by: role}}
rules: {r: {group: g, roles: [r1]}}
load: {l: {user: u, index: logs, rate: 50/s, for: 4s}}`, numbered(n, "r#"))
}

func manyLoads(n int) string {
	return smallCluster + oneGroup + fmt.Sprintf("load: {%s}", numbered(n, "l#: {group: g, rate: 1/s, for: 5s}"))
}

func manyIndices(n int) string {
	return oneGroup + fmt.Sprintf(`
cluster: {managers: 1, data: 2, indices: {%s}}
load: {l: {group: g, index: day-1, rate: %d/s, for: 1s}}`, numbered(n, "day-#: {shards: 1}"), n)
}

func manySharedPermits(n int) string {
	return fmt.Sprintf(`
cluster: {managers: 1, data: 2, coordinators: 1, workers: 100000}
groups: {g: {shared_limit: %d}}
load:
  holders: {group: g, burst: %[1]d, takes: 5s}
  throttled: {group: g, from: 1s, rate: %[1]d/s, for: 3s}`, n)
}

func manyUsers(n int) string {
	return fmt.Sprintf(`
cluster: {managers: 1, data: 2, coordinators: 1, workers: 100000}
groups: {g: {node_limit: 1, by: username}}
load: {l: {group: g, users: %d, rate: %[1]d/s, takes: 500ms, for: 2s}}`, n)
}

func manyShards(n int) string {
	return oneGroup + fmt.Sprintf(`
cluster: {managers: 1, data: 2, coordinators: 1, indices: {logs: {shards: %d, replicas: 1}}}
load: {l: {group: g, index: logs, rate: 2/s, takes: 1ms, for: 10s}}`, n)
}

func manySteps(n int) string {
	steps := numbered(n, "{at: #0ms, search: s#, group: g, takes: 1ms, expect: 200}")
	return smallCluster + oneGroup + fmt.Sprintf("steps: [%s]", steps)
}

func manyFaults(n int) string {
	return smallCluster + oneGroup + fmt.Sprintf(`
load: {l: {group: g, rate: 10/s, for: %ds}}
steps: [%s]`, n+1, numbered(n, "{at: #s, pause: d1, for: 300ms}, {at: #500ms, link: [d2, rest], loss: 1, for: 100ms}"))
}

func manySeconds(n int) string {
	return smallCluster + oneGroup + fmt.Sprintf("load: {l: {group: g, rate: 10/s, takes: 100ms, for: %ds}}", n)
}

func manyPeriods(n int) string {
	expectations := numbered(n, "load.l.from(#s).until(#900ms).sent > 0, load.l.until(#s).latency.p99 > 0s")
	return smallCluster + oneGroup + fmt.Sprintf(`
load: {l: {group: g, rate: 50/s, takes: 10ms, for: %ds}}
expect: [%s]`, n+1, expectations)
}
