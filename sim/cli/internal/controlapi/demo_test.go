package controlapi_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/wlm"
)

// beforeRequest calls a function before each request of the control API to a node.
type beforeRequest func(*http.Request)

func (before beforeRequest) RoundTrip(r *http.Request) (*http.Response, error) {
	before(r)
	return http.DefaultTransport.RoundTrip(r)
}

// A reload of the page disconnects the client. The browser's tests cannot choose the moment, so this one does.
func TestDemonstrationIsUndoneIfItsClientDisconnects(t *testing.T) {
	f := start(t, wlm.Profile310)
	switches, err := wlm.SwitchesOf(wlm.Profile310)
	require.NoError(t, err)
	for _, row := range []struct{ name, demo, path string }{
		{"before the earlier limit", "uncounted-429s", "/workload_group"},
		{"between the hold and the group", "late-limit", "/workload_group"},
		{"before the searches", "uncounted-429s", "/_search"},
	} {
		t.Run(row.name, func(t *testing.T) {
			ctx, disconnect := context.WithCancel(t.Context())
			defer disconnect()
			nodes := &http.Client{Transport: beforeRequest(func(r *http.Request) {
				if strings.HasSuffix(r.URL.Path, row.path) {
					disconnect()
				}
			})}
			handler := controlapi.New(controlapi.Config{Controller: f.Controller, Switches: switches, Nodes: nodes, Index: "logs"}).Handler

			request := httptest.NewRequestWithContext(ctx, "POST", "http://localhost:1/_wlmsim/ctl/demo/"+row.demo, nil)
			handler.ServeHTTP(httptest.NewRecorder(), request)
			require.Error(t, ctx.Err(), "the demonstration did not get as far")
			status := f.Status(t.Context())
			require.Empty(t, status.Faults)
			require.Empty(t, status.Groups)
		})
	}
}
