package live_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/breaker"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestKeptConnectionsLeaveNothingInTheBreaker(t *testing.T) {
	profile, err := wlm.ProfileNamed(wlm.Profile310)
	require.NoError(t, err)
	o := live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: live.NodeOptions{Profile: profile}}
	o.Node.REST.Breaker = breaker.New(2 << 20)
	c, err := live.Up(t.Context(), o)
	require.NoError(t, err)
	defer func() {
		require.NoError(t, c.Close())
		require.Zero(t, o.Node.REST.Breaker.Used())
	}()
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	search := func(bytes int) int {
		response, err := client.Post("http://"+c.Members[0].Addresses().HTTP+"/_search", "application/json", strings.NewReader("{}"+strings.Repeat(" ", bytes)))
		require.NoError(t, err)
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		require.NoError(t, err)
		return response.StatusCode
	}
	require.Equal(t, http.StatusTooManyRequests, search(3<<20))
	for range 30 {
		require.Equal(t, http.StatusOK, search(100_000))
	}
}

func TestNodeThatUsesUpTheBreakerLeavesTheOthersServing(t *testing.T) {
	profile, err := wlm.ProfileNamed(wlm.Profile310)
	require.NoError(t, err)
	o := live.Options{Nodes: 1, Coordinators: 1, HTTP: "127.0.0.1:0", Node: live.NodeOptions{Profile: profile}}
	o.Node.REST.Breaker = breaker.New(2 << 20)
	c, err := live.Up(t.Context(), o)
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()

	// This stands for the searches that wait behind a fault on a third node.
	stuck := breaker.Account{Breaker: o.Node.REST.Breaker}
	stuck.Settle(2 << 20)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, m := range c.Members {
		response, err := client.Post("http://"+m.Addresses().HTTP+"/_search", "application/json", strings.NewReader("{}"))
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, http.StatusOK, response.StatusCode)
	}
}
