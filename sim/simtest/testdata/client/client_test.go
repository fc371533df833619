package client_test

import (
	"net/http"
	"testing"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"pgregory.net/rapid"
)

func TestClient(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: "cluster: {managers: 1, data: 1}"}, func(c *simtest.Cluster) {
		response, err := c.Client().Get(c.URL("m1") + "/logs/_search")
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Error(response.Status)
		}
	})
}

func TestPasses(t *testing.T) {
	simtest.Explore(t, simtest.Exploration{Scenario: lag, Preemptions: new(1), Anywhere: new(0)})
}

func TestKnownBug(t *testing.T) {
	simtest.Explore(t, simtest.Exploration{Scenario: lag, Preemptions: new(1), Anywhere: new(0), Set: []string{"switches.missing_counters=default_group"}})
}

func TestGenerated(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := string(scenario.Print(simtest.Explorations().Draw(t, "file")))
		simtest.Explore(t, simtest.Exploration{Scenario: text, Schedules: 5})
	})
}

const lag = `
explore:
  node: m1
  actors:
    update: [{put_group: late, node_limit: 1}]
    first:  [{search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
  observe: {second: second.status, default: stats.DEFAULT_WORKLOAD_GROUP.total_throttled}
expect: [{never: default > 0}]
profile: reviewed
`
