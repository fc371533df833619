package controlapi_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// gate holds the first requests of the control API, as the leader's queue does. Each of them takes a channel from
// turns, reports its arrival there, and then waits until that channel is closed.
type gate struct{ turns chan chan struct{} }

func (g gate) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case turn := <-g.turns:
		turn <- struct{}{}
		<-turn
	default:
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestLimitBesideQueuedUpdates(t *testing.T) {
	for _, profile := range wlm.ProfileNames() {
		t.Run(profile, func(t *testing.T) {
			other := start(t, profile)
			switches, err := wlm.SwitchesOf(profile)
			require.NoError(t, err)
			g := gate{make(chan chan struct{}, 1)}
			config := controlapi.Config{Controller: other.Controller, Switches: switches, Nodes: &http.Client{Transport: g}}
			handler := controlapi.New(config).Handler

			// enqueue sends a command whose client gives up while it is queued.
			enqueue := func(body string) (finish func()) {
				turn, done, response := make(chan struct{}), make(chan struct{}), httptest.NewRecorder()
				g.turns <- turn
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				const target = "http://localhost:1/_wlmsim/ctl/limit"
				go func() {
					defer close(done)
					handler.ServeHTTP(response, httptest.NewRequestWithContext(ctx, "POST", target, strings.NewReader(body)))
				}()
				<-turn
				return func() {
					close(turn)
					<-done
					require.Equal(t, 200, response.Code, response.Body)
				}
			}
			requireLimit := func(name string, limit int, by cluster.Attribute) {
				group, err := other.Status(t.Context()).Group(name)
				require.NoError(t, err)
				require.Equal(t, []any{limit, by}, []any{group.NodeLimit, group.By})
			}

			finish := enqueue(`{"group": "g", "node_limit": 5}`)
			other.post("limit", `{"group": "g", "node_limit": 8, "by": "role"}`)
			finish()
			requireLimit("g", 5, "role")

			first := enqueue(`{"group": "g", "node_limit": 4, "by": "username"}`)
			second := enqueue(`{"group": "g", "node_limit": 2}`)
			first()
			second()
			requireLimit("g", 2, "username")

			// An update that overtakes its group's creation creates the group itself.
			first = enqueue(`{"group": "new", "node_limit": 8}`)
			enqueue(`{"group": "new", "node_limit": 5}`)()
			requireLimit("new", 5, "group")
			first()

			const lift = `{"group": "lifted", "node_limit": 0, "must_exist": true}`
			require.Equal(t, 400, other.post("limit", lift).Code)
			first = enqueue(`{"group": "lifted", "node_limit": 1}`)
			second = enqueue(lift)
			first()
			second()
			requireLimit("lifted", 0, "group")

			// A creation that is invalid must not be mistaken for one that came too late.
			invalid := other.post("limit", `{"group": "`+strings.Repeat("x", 51)+`", "node_limit": 1}`)
			require.Equal(t, 400, invalid.Code)
			require.Contains(t, invalid.Body.String(), "50")

			require.Equal(t, 400, other.post("limit", "{\"group\": \"b\xfc\", \"node_limit\": 1}").Code)
		})
	}
}

func TestLimitNamesTheDefaultThatDoesNotFit(t *testing.T) {
	f := start(t, wlm.Profile310)
	client := load.Client{HTTP: http.DefaultClient}
	created := client.DoAt(t.Context(), f.Status(t.Context()).DefaultNode().URL, load.Message{
		Method: http.MethodPut,
		Path:   "/_wlm/workload_group",
		Body:   `{"name": "all", "resiliency_mode": "enforced", "resource_limits": {"cpu": 1}}`,
	})
	require.Equal(t, 200, created.Status)

	refused := f.post("limit", `{"group": "new", "node_limit": 1}`)
	require.Equal(t, 400, refused.Code)
	require.Contains(t, refused.Body.String(), "the default resource_limits of {cpu: 0.01}")
	require.Equal(t, 200, f.post("limit", `{"group": "all", "node_limit": 1}`).Code)
}
