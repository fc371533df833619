package cli

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func clientOf(api http.RoundTripper) *controlapi.Client {
	return &controlapi.Client{
		HTTP: &http.Client{Transport: api, Timeout: ctlTimeout},
		URL:  &url.URL{Scheme: "http", Host: "127.0.0.1:1"},
	}
}

// logOf returns what a ctl command logs in its first seconds.
func logOf(t *testing.T, api http.RoundTripper, seconds time.Duration, line string) string {
	var log strings.Builder
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), seconds*time.Second)
		defer cancel()
		f, s, words := ctlFlags{workload: workloadFlags{takes: "1s"}}, streams{err: &log}, strings.Fields(line)
		if words[0] == "slow" {
			require.NoError(t, f.request.Latency.UnmarshalText([]byte("1s")))
		}
		switch words[0] {
		case "burst":
			require.Error(t, f.sendBurst(ctx, s, clientOf(api), words[1:]))
		case "load":
			require.Error(t, f.sendLoad(ctx, s, clientOf(api), words[1:]))
		case "limit":
			require.Error(t, f.setLimit(ctx, s, clientOf(api), words[1:]))
		default:
			require.Error(t, f.sendCommand(ctx, s, clientOf(api), words[0], words[1:]))
		}
		require.Error(t, ctx.Err(), "the command must have waited")
	})
	return log.String()
}

func TestNoCtlCommandWaitsInSilence(t *testing.T) {
	unresponsive := roundTripper(func(r *http.Request) (*http.Response, error) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	})
	arguments := map[string]string{"status": "", "heal": "", "load": "", "limit": " g 1"}
	for _, v := range ctlVerbs {
		verb, _, _ := strings.Cut(v.use, " ")
		rest, special := arguments[verb]
		if !special {
			rest = " m1"
		}
		t.Run(verb, func(t *testing.T) {
			require.Equal(t, "still waiting: the control API does not respond: wlmsim up may be suspended, or still be starting; see its log\n",
				logOf(t, unresponsive, 7, verb+rest))
			if verb != "status" {
				require.Equal(t, "still waiting: the command is still running; ctl waits at most 2m0s\n",
					logOf(t, stuckControlAPI{}, 7, verb+rest))
			}
		})
	}
}

func TestCtlNamesWhatDelaysAnUpdate(t *testing.T) {
	const nodes = `"nodes": [{"name": "m1", "state": "running", "ready": true, "partitioned_from": ["m3", "d1"]},
		{"name": "m2", "state": "running", "holds": ["applier.published", "coordinator.merge"]},
		{"name": "m3", "state": "running", "ready": true, "partitioned_from": ["m1"]},
		{"name": "d1", "state": "paused", "removed": true}, {"name": "d2", "state": "paused"}]}`
	for _, line := range []string{"limit g 1", "start m1", "stop m1"} {
		status := `{"leader": "m1", ` + nodes
		require.Equal(t, "still waiting: m1 is partitioned from m3; wlmsim ctl heal ends that\n"+
			"still waiting: m2 is held at applier.published by an injected fault; wlmsim ctl heal resumes it\n"+
			"still waiting: d2 is paused; wlmsim ctl heal resumes it\n",
			logOf(t, &changingControlAPI{first: status, later: status}, 3, line))
		status = `{"quorum": "The cluster has no leader.", "nodes": []}`
		require.Equal(t, "still waiting: The cluster has no leader.\n",
			logOf(t, &changingControlAPI{first: status, later: status}, 20, line))
	}
}

func TestCtlNamesAFullDisk(t *testing.T) {
	const status = `{"leader": "m2", "nodes": [{"name": "m1", "state": "running", "disk_error": "no space left on device"},
		{"name": "m2", "state": "running", "ready": true}]}`
	const want = "m1 cannot write to its disk (no space left on device)"
	log := logOf(t, &changingControlAPI{first: status, later: status}, 7, "limit g 1")
	require.Contains(t, log, "still waiting: "+want)
	require.Equal(t, 1, strings.Count(log, "\n"), log)

	var s control.Status
	require.NoError(t, json.Unmarshal([]byte(status), &s))
	require.Contains(t, statusText(&s, 0), want)
}

func TestWaitingCommandSaysHowLongAFaultDelaysIt(t *testing.T) {
	const (
		notice = "the cluster takes about 33 s to notice such a fault; "
		data   = `"roles": ["data"], "publish_timeout_ms": 20000`
		paused = `{"name": "m1", "state": "paused", ` + data + `}, {"name": "m2", "state": "running", ` + data + `}`
		apart  = `{"name": "m1", "state": "running", "cut_off": true, "partitioned_from": ["m2"], ` + data + `},
			{"name": "m2", "state": "running", "partitioned_from": ["m1"], ` + data + `}`
	)
	for _, row := range []struct{ line, leader, nodes, want string }{
		{"limit g 1", "m1", paused, "m1 is paused; " + notice + "wlmsim ctl heal"},
		{"limit g 1", "m2", paused, "m1 is paused; " + notice + "the leader m2 waits up to 20 s"},
		{"stop m2", "m1", apart, "m1 is partitioned from m2; " + notice + "wlmsim ctl heal"},
		{"burst m2", "m2", paused, "m1 is paused; " + notice + "wlmsim ctl heal"},
		{"burst m1", "m2", paused, "m1 is paused; " + notice + "the searches on m1 can wait until the fault ends"},
		{"burst m2", "m2", apart, "m2 is partitioned from m1; " + notice + "wlmsim ctl heal"},
		{"burst m1", "m2", apart, "m1 is partitioned from m2; " + notice + "the searches on m1 can wait until the fault ends"},
	} {
		status := `{"silence_timeout_ms": 33000, "leader": "` + row.leader + `", "nodes": [` + row.nodes + `]}`
		require.Contains(t, logOf(t, &changingControlAPI{first: status, later: status}, 3, row.line), row.want, row.line)
	}
}

func TestCtlBurstNamesOnlyPartitionsFromShards(t *testing.T) {
	// The leader has removed d2 and d3. Only d3 has given up d1.
	api := stuckControlAPI{`
		{"name": "m1", "roles": ["cluster_manager"], "partitioned_from": ["d2", "d3"], "membership": {"d2": false, "d3": false}},
		{"name": "c1", "partitioned_from": ["d2"], "membership": {"d2": true}},
		{"name": "d1", "roles": ["data"], "partitioned_from": ["d2", "d3"]},
		{"name": "d2", "roles": ["data"], "partitioned_from": ["m1", "c1", "d1"], "removed": true, "membership": {"d1": true}},
		{"name": "d3", "roles": ["data"], "partitioned_from": ["m1", "d1"], "removed": true, "membership": {"d1": false}}`}
	for _, row := range []struct{ node, want string }{
		{"m1", ""},
		{"d1", ""},
		{"d3", ""},
		{"c1", "still waiting: c1 is partitioned from d2; wlmsim ctl heal ends that\n"},
		{"d2", "still waiting: d2 is partitioned from d1; wlmsim ctl heal ends that\n"},
	} {
		t.Run(row.node, func(t *testing.T) { require.Equal(t, row.want, logOf(t, api, 3, "burst "+row.node)) })
	}
}

func TestCtlBurstPrintsItsCountsAfterTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := roundTripper(func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodGet {
				return stuckControlAPI{}.RoundTrip(r)
			}
			rest, stuck := io.Pipe()
			context.AfterFunc(r.Context(), func() { stuck.CloseWithError(r.Context().Err()) })
			soFar := strings.NewReader(`{"in_flight": 10}` + "\n" + `{"in_flight": 2, "conclusion": {"lines": ["8 throttled, 2 in flight"]}}` + "\n" + `{"thro`)
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(io.MultiReader(soFar, rest)), Request: r}, nil
		})
		var out strings.Builder
		f := ctlFlags{workload: workloadFlags{takes: "1s"}}
		err := f.sendBurst(t.Context(), streams{out: &out, err: io.Discard}, clientOf(api), nil)
		require.ErrorContains(t, err, "the searches did not end within 2m0s")
		require.Equal(t, "8 throttled, 2 in flight\n", out.String())
	})
}

func TestCtlBurstAcrossAPartitionSaysSoAndPrintsItsCountsAfterCtrlC(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	c := startControlled(t, "--allow-faults")
	code, _, errs := c.try("limit g 2")
	require.Zero(t, code, errs)
	// The hold keeps the permits in use even if a slow machine lets m3 give up its peers first.
	c.ctl("hold m3 coordinator.merge")
	c.ctl("partition m3 m1,m2")

	burst := exec.Command("wlmsim", "ctl", "--control", c.Control, "burst", "m3", "--group", "g", "--format", "json")
	var out strings.Builder
	log, err := os.Create(c.logFile + ".burst")
	require.NoError(t, err)
	defer log.Close()
	burst.Stdout, burst.Stderr = &out, log
	require.NoError(t, burst.Start())
	defer burst.Process.Kill()
	said := func() string {
		text, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		return string(text)
	}
	status := c.await(func(s *control.Status) bool {
		return s.Node("m3").Throttled == 8 && strings.Contains(said(), "m3 is held")
	})
	require.NoError(t, burst.Process.Signal(os.Interrupt))
	require.EqualError(t, burst.Wait(), "exit status 130")

	if peers := status.Node("m3").Membership; peers["m1"] && peers["m2"] {
		require.Contains(t, said(), "still waiting: m3 is partitioned from m1, m2")
	}
	require.Contains(t, said(), "wlmsim: interrupted; searches that wait behind a fault can keep their permits until it ends\n")
	var counts control.Searches
	require.NoError(t, json.Unmarshal([]byte(out.String()), &counts), out.String())
	require.EqualValues(t, 10, counts.Throttled+counts.InFlight)
	require.GreaterOrEqual(t, counts.InFlight, uint64(2), "some 429s may have been on their way")
}
