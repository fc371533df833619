package cluster_test

import (
	"fmt"
	"testing"

	"github.com/wlmsim/wlmsim/cluster"
)

// Each update changes one of a hundred groups.
func BenchmarkUpdateGroup(b *testing.B) {
	s := cluster.Empty()
	for n := range 100 {
		g := throttledGroup(fmt.Sprintf("id-%022d", n), fmt.Sprint("group", n), cluster.ByUsername, 5)
		g.ResourceLimits["cpu"] = 0.001
		s = apply(b, s, create(g))
	}
	update := &cluster.UpdateGroup{Name: "group50", Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give[int64](7)}}

	b.ReportAllocs()
	for b.Loop() {
		s = apply(b, s, update)
	}
}

// Creating a rule compares it with every other one.
func BenchmarkCreateRuleAmong10000(b *testing.B) {
	s := apply(b, cluster.Empty(), create(group("g", "g")), &cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMaxRules: new("20000")}})
	rule := func(n int) *cluster.CreateRule {
		return &cluster.CreateRule{Rule: cluster.Rule{ID: fmt.Sprintf("%08d", n), Description: "d", WorkloadGroup: "g", Usernames: []string{fmt.Sprint("user", n)}}}
	}
	for n := range 10_000 {
		s = apply(b, s, rule(n))
	}
	last := rule(10_000)

	b.ReportAllocs()
	for b.Loop() {
		apply(b, s, last)
	}
}
