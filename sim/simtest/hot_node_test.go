package simtest_test

import (
	"testing"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestBeginSlowsShards(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: small, FailOnWarning: true}, func(c *simtest.Cluster) {
		c.Begin("delay: shards, node: d1, by: 2s, id: hot")
		c.Ask("search: slow, via: m1")
		c.Begin("end: hot")
		c.Ask("search: quick, via: m1")
		c.Expect("slow.took > 2s", "quick.took < 1s")
	})
}
