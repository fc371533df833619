package simtest_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestFailedRunShowsItsSteps(t *testing.T) {
	const scenario = "cluster: {managers: 1, data: 1}\ngroups: {g: {node_limit: 1}}"
	for _, test := range []struct {
		name  string
		fail  func(simtest.TB, *simtest.Cluster)
		first string
	}{
		{"Expect", func(_ simtest.TB, c *simtest.Cluster) { c.Expect("1 == 2") }, `200 after 2s; permit 1 of 1 in group "g"`},
		{"FailNow", func(t simtest.TB, _ *simtest.Cluster) { t.FailNow() }, "no response yet"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := &fullRecorder{}
			var running sync.WaitGroup // FailNow ends the goroutine.
			running.Go(func() {
				simtest.Run(r, simtest.Options{Scenario: scenario}, func(c *simtest.Cluster) {
					c.Hold("d1", probe.ApplierPublished, probe.Filter{})
					c.Search(simtest.Search{ID: "eu/first", Group: "g", Takes: 2 * time.Second})
					time.Sleep(time.Second)
					c.Search(simtest.Search{ID: "second", Group: "g"}).Wait()
					test.fail(r, c)
				})
			})
			running.Wait()

			out := r.end()
			require.Regexp(t, `0s +hold applier.published on d1\n`, out)
			require.Regexp(t, `0s +search "eu/first" via m1 +`+test.first, out)
			require.Regexp(t, `1s +search "second" via m1 +429 node limit[;\s]+search "eu/first" held the permit`, out)
		})
	}
}
