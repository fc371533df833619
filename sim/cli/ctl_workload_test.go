package cli

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// stuckControlAPI responds to reads with a fixed status, and never responds to a command.
type stuckControlAPI struct{ nodes string }

func (api stuckControlAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	body := io.NopCloser(strings.NewReader(`{"nodes": [` + api.nodes + `]}`))
	return &http.Response{StatusCode: http.StatusOK, Body: body, Request: r}, nil
}

// A queued update can outlast ctl's timeout, and its client's leaving does not withdraw it.
func TestCtlLimitSaysThatATimedOutUpdateCanTakeEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := &controlapi.Client{
			HTTP: &http.Client{Transport: stuckControlAPI{}, Timeout: ctlTimeout},
			URL:  &url.URL{Scheme: "http", Host: "127.0.0.1:1"},
		}
		err := new(ctlFlags).setLimit(t.Context(), streams{err: io.Discard}, client, []string{"g", "1"})
		require.ErrorContains(t, err, "no response within 2m0s, but the limit can still take effect")
	})
}

func TestCtlBurstNamesPausesAndHoldsWithinSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := stuckControlAPI{`{"name": "c1", "state": "running", "holds": ["applier.published", "coordinator.merge"]},
			{"name": "c2", "state": "paused", "holds": ["coordinator.merge"]},
			{"name": "d1", "state": "paused", "roles": ["data"]}`}
		client := &controlapi.Client{HTTP: &http.Client{Transport: api}, URL: &url.URL{Scheme: "http", Host: "127.0.0.1:1"}}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		var log strings.Builder
		f := ctlFlags{workload: workloadFlags{takes: "1s"}}
		require.ErrorContains(t, f.sendBurst(ctx, streams{err: &log}, client, []string{"c1"}), "the searches did not end")
		require.Equal(t, "still waiting: c1 is held at coordinator.merge by an injected fault; wlmsim ctl heal resumes it\n"+
			"still waiting: d1 is paused; wlmsim ctl heal resumes it\n", log.String())
	})
}

// changingControlAPI is like [stuckControlAPI], but has one status for the first request and another for the rest.
type changingControlAPI struct {
	first, later string
	asked        atomic.Bool
}

func (api *changingControlAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.HasSuffix(r.URL.Path, "/status") {
		return stuckControlAPI{}.RoundTrip(r)
	}
	status := api.first
	if api.asked.Swap(true) {
		status = api.later
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(status)), Request: r}, nil
}

func TestCtlBurstWithoutANodeNamesOnlyWhatItCanWaitFor(t *testing.T) {
	const nodes = `"nodes": [{"name": "m1", "state": "paused"}, {"name": "m2", "state": "running"},
		{"name": "m3", "state": "running", "holds": ["coordinator.merge", "datanode.answer"]},
		{"name": "d1", "state": "paused", "roles": ["data"], "removed": true}]}`
	for _, c := range []struct{ name, leader, laterLeader, want string }{
		{"a paused leader, which is then replaced", "m1", "m3", "m1 is paused"},
		{"an unreadable first status", `"`, "m1", "m1 is paused"},
		{"a held leader", "m3", "m3", "m3 is held at coordinator.merge by an injected fault"},
		{"only bystanders", "m2", "m3", ""},
		{"no leader", "", "m3", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api := &changingControlAPI{
					first: `{"leader": "` + c.leader + `", ` + nodes,
					later: `{"leader": "` + c.laterLeader + `", ` + nodes,
				}
				client := &controlapi.Client{HTTP: &http.Client{Transport: api}, URL: &url.URL{Scheme: "http", Host: "127.0.0.1:1"}}
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				var log strings.Builder
				f := ctlFlags{workload: workloadFlags{takes: "1s"}}
				require.ErrorContains(t, f.sendBurst(ctx, streams{err: &log}, client, nil), "the searches did not end")
				if c.want == "" {
					require.Empty(t, log.String())
					return
				}
				require.Equal(t, "still waiting: "+c.want+"; wlmsim ctl heal resumes it\n", log.String())
			})
		})
	}
}

func TestCtlStatusFitsATerminalWithEveryWordWhole(t *testing.T) {
	status := &control.Status{Leader: "m1", Nodes: []control.NodeStatus{{
		Name: "m1", URL: "http://127.0.0.1:9200", State: control.Running, PartitionedFrom: []string{"m2", "m3"},
		Report: &control.Report{Published: 2, Served: 1000, Partial: 1000, Throttled: 1000},
	}}}
	var shown strings.Builder
	_, err := io.WriteString(wrappingWriter{&shown, 80}, statusText(status, 80))
	require.NoError(t, err)
	requireFits(t, shown.String(), 80)
	require.Equal(t, strings.Fields(statusText(status, 0)), strings.Fields(shown.String()))
}
