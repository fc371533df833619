package world_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestPlayKeepsItsVerdictsIfCountersAreUnreadable(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := `{}`
		if strings.Contains(r.URL.Path, "stats") {
			body = `{"_nodes": {"failures": [{"type": "failed_node_exception",
				"caused_by": {"type": "concurrent_modification_exception", "reason": null}}]}}`
		}
		_, _ = io.WriteString(w, body)
	}))
	defer node.Close()
	f, err := scenario.Parse("play.yaml", []byte(`cluster: {managers: 1, data: 1}
steps: [{at: 0s, search: s, expect: 200}]
expect: [stats.d1.DEFAULT_WORKLOAD_GROUP.total_throttled == 0]`))
	require.NoError(t, err)

	r, err := world.Play(t.Context(), f, world.External{URLs: map[string]string{"m1": node.URL, "d1": node.URL}}, world.Options{})
	require.NoError(t, err)
	require.Len(t, r.Checks, 2)
	require.ElementsMatch(t, []check.Verdict{check.Passed, check.Inconclusive},
		[]check.Verdict{r.Checks[0].Verdict, r.Checks[1].Verdict})
	require.Empty(t, r.Groups)
	require.Len(t, r.Notes, 1)
	require.Contains(t, r.Notes[0].Message, "could not read its counters (concurrent_modification_exception)")
}
