package simtest_test

import (
	"cmp"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestAwaitHeldSaysWhyItsFilterCannotMatch(t *testing.T) {
	testenv.Slow(t)
	r, _ := recorded(simtest.Options{Scenario: small}, func(c *simtest.Cluster) {
		c.Hold("d1", probe.ApplierPublished, probe.Filter{Group: "late"})
		c.PutGroup("m1", simtest.Group{Name: "late", NodeLimit: 1})
		c.AwaitHeld("d1", probe.ApplierPublished, 1)
	})
	require.Contains(t, r.text.String(), "the filter can never match: applier.published has no group, so leave Group out")
}

func TestHoldsExplainTheirFilters(t *testing.T) {
	options := simtest.Options{Scenario: small + "groups: {g: {node_limit: 5}}"}
	options.Plugin = func(context.Context, string) simtest.Plugin {
		return simtest.Plugin{Listeners: []applier.Listener{{Name: "mine", Change: func(_, _ *cluster.State) error { return nil }}}}
	}

	simtest.Run(t, options, func(c *simtest.Cluster) {
		for _, row := range []struct {
			step   probe.Step
			filter probe.Filter
			want   string
		}{
			{probe.Merge, probe.Filter{Listener: "wlm"}, "coordinator.merge has no listener"},
			{probe.MapWriteEnd, probe.Filter{Search: "one"}, "wlm.map_write_end has no search"},
			{probe.ApplierNotify, probe.Filter{Listener: "typo"}, `no listener "typo", only wlm, mine`},
			{probe.ApplierApply, probe.Filter{Listener: "wlm"}, `no listener "wlm", only wlm.settings`},
			{probe.Merge, probe.Filter{Group: "typo"}, `no group is named "typo"`},
			{probe.Merge, probe.Filter{Group: c.Group("g")}, `Group takes the name "g", not its ID`},
			{probe.Merge, probe.Filter{Search: "typo"}, `the last was search search-\d+, group g`},
			{probe.Merge, probe.Filter{Count: 1}, "Count is 1"},
			// These filters are not to blame.
			{probe.ApplierNotify, probe.Filter{Listener: "mine"}, "nobody waits$"},
			{probe.Rejected, probe.Filter{Group: "g"}, "nobody waits$"},
			{probe.Merge, probe.Filter{Group: "g", Count: 2}, "waiting: .*$"},
		} {
			c.Hold("m1", row.step, row.filter)
			search := c.Search(simtest.Search{Group: "g"})
			time.Sleep(time.Second)
			assert.Regexp(t, row.want, simtest.EngineOf(c).DescribeHolds())
			c.Release("m1", row.step)
			search.Wait()
		}

		c.Hold("m1", probe.Merge, probe.Filter{Group: "g"})
		c.Ask("delete_group: g")
		c.PutGroup("m1", simtest.Group{Name: "g", NodeLimit: 1}).Wait()
		assert.Contains(t, simtest.EngineOf(c).DescribeHolds(), "group g has got another ID")
	})
}

// The explanation has a table of each step's fields, which must agree with the events of real nodes.
func TestFilterIsCalledImpossibleOnlyIfTheStepLacksItsField(t *testing.T) {
	testenv.Slow(t)
	const scenario = small + "switches: {acquire: rollback}\ngroups: {g: {node_limit: 1, shared_limit: 1}, m: {node_limit: 1, resiliency_mode: monitor}}"
	for _, step := range probe.Steps() {
		options := simtest.Options{Scenario: scenario}
		if step.NeedsQueue() {
			options = simtest.Options{Profile: "3.11", Scenario: small + "groups: {g: {node_limit: 1, queue: 2}, m: {node_limit: 5}}"}
		}
		simtest.Run(t, options, func(c *simtest.Cluster) {
			c.Hold("m1", step, probe.Filter{})
			c.Hold("d1", step, probe.Filter{})
			c.PutGroup("m1", simtest.Group{Name: "late", NodeLimit: 1})
			c.Begin("search: page, group: m, scroll: 1s")
			for _, group := range []string{"g", "g", "g", "m", "m"} {
				c.Search(simtest.Search{Group: group, Takes: 100 * time.Millisecond})
			}
			time.Sleep(time.Second)
			events := append(c.Node("m1").Holds().Parked(step), c.Node("d1").Holds().Parked(step)...)
			require.NotEmpty(t, events, step)
			c.Release("m1", step)
			c.Release("d1", step)

			e := events[0]
			for filter, value := range map[probe.Filter]string{
				{Group: "g"}: e.Group, {Search: "page"}: e.Search, {Listener: cmp.Or(e.Listener, "wlm")}: e.Listener,
			} {
				c.Hold("m1", step, filter)
				assert.Equal(t, value == "", strings.Contains(simtest.EngineOf(c).DescribeHolds(), "can never match"), "%s, %+v", step, filter)
				c.Release("m1", step)
			}
		})
	}
}
