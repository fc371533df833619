package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
)

// Guards against showing an unknown count as 0: only its owner counts a shared bucket.
func TestFullSharedBucketIsNotShownAsEmpty(t *testing.T) {
	file := parse(t, `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 1}}
explore:
  actors:
    a: [{search: a, group: g, via: m1, hold: true}]
    b: [{search: b, group: g, via: m1, hold: true}]
`)
	r := run(t, file, explore.Options{Schedule: explore.Schedule{}})

	var said []string
	for _, s := range r.Exploration.Outcomes[0].Steps {
		said = append(said, s.Text, s.Words)
	}
	require.Subset(t, said, []string{"wlm.rejected", "is throttled", "wlm.shared_ask", "wlm.shared_grant 1/1"})
}

// With the switch acquire: rollback, a search can be throttled while nobody holds a permit. The count of 0 is the evidence.
func TestEmptyLocalBucketShowsItsCount(t *testing.T) {
	file := parse(t, `switches: {acquire: rollback}
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    a: [{search: a, group: g}]
    b: [{search: b, group: g}]
  observe: {a: a.status, b: b.status}
`)
	r := run(t, file, explore.Options{})

	var said []string
	for _, outcome := range r.Exploration.Outcomes {
		for _, s := range outcome.Steps {
			said = append(said, s.Text, s.Words)
		}
	}
	require.Subset(t, said, []string{
		"wlm.acquire_look", "increments the permit count",
		"wlm.rejected 0/1", "is throttled: 0 of 1 permits held",
	})
}
