package live_test

import (
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func TestFailedCrossClusterSearchExportsNoDocuments(t *testing.T) {
	testenv.Slow(t)
	const documentBytes = 4 << 20
	home, far, client := upWithIndex(t, live.Security{}), upWithIndex(t, live.Security{}), newClient(t, nil)
	require.NoError(t, putSeed(t, home, far.Addresses().Gossip))
	written, err := client.Post("http://"+far.Addresses().HTTP+"/logs/_doc", "application/json", strings.NewReader(`{"t":"`+strings.Repeat("x", documentBytes)+`"}`))
	require.NoError(t, err)
	require.NoError(t, written.Body.Close())
	require.Equal(t, http.StatusCreated, written.StatusCode)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, body := get(t, client, "http://"+home.Addresses().HTTP+"/far:logs/_search?from=20000")
	runtime.ReadMemStats(&after)
	require.Contains(t, body, "Result window is too large")
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(documentBytes))
}
