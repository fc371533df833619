package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestWaitThatTimesOutNamesThePause(t *testing.T) {
	testenv.Slow(t)
	for name, limit := range map[string]time.Duration{"the wait gives up": 0, "the test reaches its limit": time.Second} {
		t.Run(name, func(t *testing.T) {
			r, _ := recorded(simtest.Options{Scenario: small, Limit: limit}, func(c *simtest.Cluster) {
				c.Pause("m1")
				c.Ask("put_group: late, via: m1, id: put")
			})
			require.Contains(t, r.text.String(), "a fault is in force: m1 paused\n\tthe cluster notices a silent node after about 33 s")
			require.NotContains(t, r.text.String(), "no step is held")
			require.NotContains(t, r.text.String(), "context canceled")
		})
	}
}
