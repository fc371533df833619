package simtest_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestLiveFaultsReachClients(t *testing.T) {
	c := simtest.Live(t, simtest.Options{Scenario: "cluster: {managers: 1, data: 1}"})
	// served reports whether m1 gets a result from the shard on d1 in time.
	served := func(timeout time.Duration) bool {
		client := &http.Client{Timeout: timeout, Transport: &http.Transport{DisableKeepAlives: true}}
		response, err := client.Get(c.URLs[0] + "/logs/_search")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		var body struct {
			Shards struct{ Successful int } `json:"_shards"`
		}
		return json.NewDecoder(response.Body).Decode(&body) == nil && body.Shards.Successful > 0
	}
	require.True(t, served(time.Minute))

	for name, inject := range map[string]func(){
		"partition": func() { c.Partition([]string{"d1"}) },
		"slow":      func() { c.Slow(150*time.Millisecond, []string{"m1"}, []string{"d1"}) },
		"hold":      func() { c.Hold("d1", probe.DataNodeAnswer) },
		"kill":      func() { c.Kill("d1") },
		"stop":      func() { c.Stop("d1") },
	} {
		inject()
		require.False(t, served(200*time.Millisecond), name)
		c.Heal()
		c.Start("all")
		require.Eventually(t, func() bool { return served(time.Minute) }, time.Minute, 20*time.Millisecond, "after "+name)
	}
}

// With fast detection, the leader would step down half a second after it has lost its voters.
func TestLiveDetectsFailuresAsOpenSearchDoes(t *testing.T) {
	c := simtest.Live(t, simtest.Options{Scenario: "cluster: {managers: 2, data: 1}"})
	pause := c.Pause("m2")
	time.Sleep(1500 * time.Millisecond)
	require.Equal(t, "m1", c.Status().Leader)
	c.Heal(pause)
}
