package cli

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/shellsyntax"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/result"
)

// stubCluster returns the control API of the nodes m1 and m2, which only report and respond with 200.
func stubCluster(t *testing.T) (*control.Controller, http.Handler) {
	var nodes []control.Node
	for _, name := range []string{"m1", "m2"} {
		start := func(livenet.Links) (*control.Instance, error) {
			return &control.Instance{
				Addresses: []string{name},
				Call: func(context.Context, control.Call) (*control.Report, error) {
					return &control.Report{Ready: true, Leader: "m1"}, nil
				},
				Pause: func() (func(), error) { return func() {}, nil },
				Kill:  func() {},
				Close: func() error { return nil },
			}, nil
		}
		first, err := start(nil)
		require.NoError(t, err)
		nodes = append(nodes, control.Node{Name: name, URL: "http://" + name, First: first, Restart: start})
	}
	controller := control.New(nodes, true)
	searches := &http.Client{Transport: inProcess(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))}
	t.Cleanup(func() { require.NoError(t, controller.Close()) })
	return controller, controlapi.New(controlapi.Config{Controller: controller, Loads: searches, Index: "logs"}).Handler
}

// inProcess passes each request to a handler, without a socket.
func inProcess(handler http.Handler) roundTripper {
	return func(r *http.Request) (*http.Response, error) {
		recorder := httptest.NewRecorder()
		handler.ServeHTTP(recorder, r)
		response := recorder.Result()
		response.Request = r
		return response, nil
	}
}

// suggestedCommand matches a command on a line of its own, which a terminal does not wrap.
var suggestedCommand = regexp.MustCompile(`(?m)^ +wlmsim (ctl .*)$`)

// follow runs the command that a text suggests. It must name an address, or it would leave the test's cluster.
func follow(t *testing.T, text string) {
	t.Helper()
	match := suggestedCommand.FindStringSubmatch(text)
	require.NotNil(t, match, text)
	require.Contains(t, match[1], "--control")
	code, _, errs := command(shellsyntax.Split(match[1])...)
	require.Zero(t, code, errs)
}

// Guards against advice that goes to the cluster at the default address.
func TestCtlSuggestsCommandsThatReachTheSameCluster(t *testing.T) {
	t.Parallel()
	controller, api := stubCluster(t)
	server := httptest.NewServer(api)
	defer server.Close()
	ctl := func(wantCode int, line string) string {
		code, out, errs := command(append([]string{"ctl", "--control", server.URL}, strings.Fields(line)...)...)
		require.Equal(t, wantCode, code, errs)
		return out + errs
	}
	requireHealthy := func() {
		s := controller.Status(t.Context())
		require.Empty(t, s.Faults)
		require.Equal(t, []control.State{control.Running, control.Running}, []control.State{s.Nodes[0].State, s.Nodes[1].State})
	}

	for _, line := range []string{"kill m2", "kill all", "pause m2", "slow m2 --latency 1ms"} {
		follow(t, ctl(0, line))
		requireHealthy()
	}
	for _, line := range []string{"start m2", "start all", "start m2 --format json"} {
		ctl(0, "pause m2")
		follow(t, ctl(exitInconclusive, line))
		requireHealthy()
	}

	// These errors list the choices, instead of a command that lists them.
	require.Contains(t, ctl(exitUsage, "heal f99"), "the cluster has no active faults")
	require.Contains(t, ctl(exitUsage, "burst m9"), "want one of m1, m2, or leader")
	require.Contains(t, ctl(0, "pause m2 --format json"), `To end it, run: wlmsim ctl heal f6"`, "JSON does not depend on the flags")
	require.Contains(t, ctl(exitUsage, "heal f99"), "want one of f6")
}

func TestVariableOfTheLiveTutorialServesBothUpAndCtl(t *testing.T) {
	testenv.Slow(t)
	page, err := os.ReadFile("../../docs/tutorial-live.md")
	require.NoError(t, err)
	export := regexp.MustCompile("`export WLMSIM_CONTROL=(.*?):9249`").FindStringSubmatch(string(page))
	require.NotNil(t, export)

	t.Setenv("WLMSIM_CONTROL", export[1]+":0") // The tutorial's port may be taken.
	c := startControlled(t, "--nodes", "1")
	port, found := strings.CutPrefix(c.Control, "http://127.0.0.1:")
	require.True(t, found, "up has ignored the variable: %s", c.Control)

	t.Setenv("WLMSIM_CONTROL", export[1]+":"+port)
	code, _, errs := command("ctl", "status")
	require.Zero(t, code, errs)
}

func TestCtlSuggestsNoCommandThroughTheNodeThatItKilled(t *testing.T) {
	t.Parallel()
	controller, api := stubCluster(t)
	server := httptest.NewServer(api)
	defer server.Close()
	node := httptest.NewServer(http.RedirectHandler(server.URL+controlapi.PagePath, http.StatusFound))

	code, out, errs := command("ctl", "--control", node.URL, "kill", "m2")
	node.Close()
	require.Zero(t, code, errs)
	follow(t, out)
	require.Equal(t, control.Running, controller.Status(t.Context()).Nodes[1].State)
}

func TestCtlSuggestsCommandsThatReachASecureCluster(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	secrets := filepath.Join(t.TempDir(), "my sécrets")
	c := startControlled(t, "--nodes", "1", "--allow-faults", "--secure", secrets)
	c.login = []string{"--secure", secrets}
	code, out, errs := c.try("hold m1 coordinator.merge")
	require.Zero(t, code, errs)
	follow(t, out)
	require.Empty(t, c.ctl("status").Faults)

	ca := filepath.Join(secrets, "ca.pem")
	c.login = []string{"--tls-ca", ca, "--password", "hush"}
	_, _, errs = c.try("limit")
	require.Contains(t, errs, result.Command("ctl", "--control", c.Control, "--tls-ca", ca, "--password", "YOUR_PASSWORD", "limit"))
}

func TestCtlSuggestsItsFlagsButNeverAPassword(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	address := server.Listener.Addr().String()
	for _, row := range []struct{ variable, flags, want string }{
		{"", "--control ADDRESS", "--control ADDRESS"},
		{"WLMSIM_CONTROL=ADDRESS", "", "--control ADDRESS"},
		{"", "--control ADDRESS --user al --password hush", "--control ADDRESS --user al --password YOUR_PASSWORD"},
		{"WLMSIM_PASSWORD=hush", "--control ADDRESS", "--control ADDRESS"},
		{"", "--control http://al:hush@ADDRESS", "--control http://ADDRESS --user YOUR_USER --password YOUR_PASSWORD"},
		{"", "--control al%20b:hush@hush@ADDRESS", "--control ADDRESS --user YOUR_USER --password YOUR_PASSWORD"},
		{"", "--control ADDRESS --user al", "--control ADDRESS"},
	} {
		t.Run(row.variable+" "+row.flags, func(t *testing.T) {
			fill := strings.NewReplacer("ADDRESS", address).Replace
			if name, value, ok := strings.Cut(row.variable, "="); ok {
				t.Setenv(name, fill(value))
			}
			_, _, errs := command(strings.Fields("ctl limit " + fill(row.flags))...)
			require.Contains(t, errs, "as in: wlmsim ctl "+fill(row.want)+" limit analytics 2")
			require.NotContains(t, errs, "hush")
		})
	}

	_, _, errs := command("ctl", "status", "--control", "al:hush@localhost")
	require.Contains(t, errs, `--control "http://localhost": want host:port`)
	_, _, errs = command("ctl", "status", "--control", "al:hu/sh@"+address)
	require.Contains(t, errs, "its login is invalid")
	require.NotContains(t, errs, "hu/sh")
}

func TestCtlSuggestsWhereToTypeThePasswordAgain(t *testing.T) {
	t.Parallel()
	controller, api := stubCluster(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "al" || password != "hush" {
			http.Error(w, "wrong login", http.StatusUnauthorized)
			return
		}
		api.ServeHTTP(w, r)
	}))
	defer server.Close()

	for _, login := range []string{server.URL + " --user al --password hush", "al:hush@" + server.Listener.Addr().String()} {
		code, out, errs := command(strings.Fields("ctl pause m2 --control " + login)...)
		require.Zero(t, code, errs)
		require.NotContains(t, out+errs, "hush")
		follow(t, strings.NewReplacer("YOUR_USER", "al", "YOUR_PASSWORD", "hush").Replace(out))
		require.Empty(t, controller.Status(t.Context()).Faults)
	}
}

func TestCtlSuggestsShortCommandsForTheDefaultCluster(t *testing.T) {
	require.Empty(t, (&ctlFlags{address: "127.0.0.1:9290"}).targetOf(newCtl(streams{}).PersistentFlags()))

	_, api := stubCluster(t)
	var out strings.Builder
	err := new(ctlFlags).sendCommand(t.Context(), streams{out: &out, err: io.Discard}, clientOf(inProcess(api)), "kill", []string{"m2"})
	require.NoError(t, err)
	require.Contains(t, out.String(), "killed m2. To restart it, run: wlmsim ctl start m2\n")
}

func TestCtlSuggestsItsFlagsWhileItWaitsAndWhenItGivesUp(t *testing.T) {
	const nodes = `{"name": "m1", "state": "running", "ready": true, "partitioned_from": ["d2"], "holds": ["coordinator.merge"]},
		{"name": "d1", "state": "paused", "roles": ["data"]}, {"name": "d2", "roles": ["data"], "partitioned_from": ["m1"]}`
	synctest.Test(t, func(t *testing.T) {
		client := clientOf(stuckControlAPI{nodes})
		client.Target, client.HTTP.Timeout = "--control there:1", 3*time.Second
		var log strings.Builder
		f, s := ctlFlags{workload: workloadFlags{takes: "1s"}}, streams{out: io.Discard, err: &log}

		require.ErrorContains(t, f.sendBurst(t.Context(), s, client, []string{"m1"}), "see wlmsim ctl --control there:1 status")
		require.Equal(t, 3, strings.Count(log.String(), "wlmsim ctl --control there:1 heal"), log.String())
		require.ErrorContains(t, f.setLimit(t.Context(), s, client, []string{"g", "1"}), "see wlmsim ctl --control there:1 status")
		require.NotContains(t, log.String(), "wlmsim ctl heal")
	})
}
