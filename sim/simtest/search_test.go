package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestExpectKnowsTheIDOfASearch(t *testing.T) {
	r, _ := recorded(simtest.Options{Scenario: small}, func(c *simtest.Cluster) {
		one := c.Search(simtest.Search{ID: "one", Group: "later"})
		c.Expect("one.status == 0")
		one.Wait()
		c.Ask("put_group: later, node_limit: 1, id: put")
		c.Search(simtest.Search{Group: "later"}).Wait()
		c.Expect("one == 200 and put == 200", "not one.permit", "search-1.permit")

		// An ID hides neither a node nor a metric.
		c.Search(simtest.Search{ID: "m1"}).Wait()
		c.Search(simtest.Search{ID: "state"}).Wait()
		c.Expect("state.d1.leader == m1", "m1 == 200")
		c.PutGroup("m1", simtest.Group{Name: "two words", NodeLimit: 1}).Wait()
		c.Expect(`state.d1.leader == m1 and stats.m1["two words"].total_throttled == 0`)

		c.Expect("one == 429")
	})
	require.Regexp(t, `^simtest: expectation failed at \S+ one.status is 200, expected 429\n$`, r.text.String())
}
