package cli

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestCtlSetsAndShowsAQueue(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1", "--profile", "3.11")
	for _, row := range []struct{ arguments, want, warning string }{
		{"1 --queue 5", `created group "g" with node_limit 1 for the whole group, with a queue of 5`, ""},
		{"2", `group "g" has node_limit 2 for the whole group, with a queue of 5`, ""},
		{"2 --shared-limit 1", `group "g" has node_limit 2 and shared_limit 1 for the whole group`, "a shared_limit turns the queue off"},
		{"none --queue none", `group "g" has no limit: its shared_limit of 1 was removed too`, ""},
		{"1 --queue 2", `group "g" has node_limit 1 for the whole group, with a queue of 2`, ""},
	} {
		code, out, errs := c.try("limit g " + row.arguments)
		require.Zero(t, code, errs)
		require.Equal(t, row.want+"\n", out)
		require.Contains(t, strings.Join(strings.Fields(errs), " "), row.warning)
		require.Equal(t, row.warning == "", errs == "", errs)
	}
	for _, line := range []string{"limit g 1 --queue 1001", "limit g 1 --queue -1", "limit g 1 --queue=", "burst --queue 1"} {
		code, _, _ := c.try(line)
		require.Equal(t, exitUsage, code, line)
	}

	var burst sync.WaitGroup
	var said string
	burst.Go(func() {
		_, out, errs := c.try("burst --group g --searches 4 --takes 1m")
		said = strings.Join(strings.Fields(out+errs), " ")
	})
	c.await(func(s *control.Status) bool {
		return s.Node("m1").Groups[0].Waiting == 2 && s.Node("m1").Throttled == 1
	})
	_, status, _ := c.try("status")
	require.Contains(t, status, `waiting in the request queue of group "g" on m1: 2 searches`)
	_, metrics := c.send(http.MethodGet, c.Nodes[0].URL+"/_wlmsim/metrics", "")
	require.Regexp(t, `wlmsim_searches_waiting\{group="[\w-]+"\} 2\n`, metrics)

	c.send(http.MethodPost, c.Nodes[0].URL+"/_tasks/_cancel?actions=*search", "")
	burst.Wait()
	require.Contains(t, said, "1 throttled (429: with the request queue full)")
	require.Contains(t, said, "2 searches waited in the request queue")
}

func TestQueueSurvivesAKillAndNeedsItsProfile(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	c := startControlled(t, "--nodes", "1", "--profile", "3.11", "--data-dir", dir)
	c.limit("g", "1 --queue 7")
	require.NoError(t, c.process.Process.Kill())
	require.Error(t, c.process.Wait())

	code, _, errs := command("up", "--http", "127.0.0.1:0", "--data-dir", dir)
	require.Equal(t, exitUsage, code, errs)
	require.Contains(t, strings.Join(strings.Fields(errs), " "), "start with --profile 3.11")

	c = startControlled(t, "--profile", "3.11", "--data-dir", dir)
	require.Equal(t, 7, c.ctl("status").Node("m1").Groups[0].Queue)
}

func TestCtlRefusesAQueueUnderTheDefaultProfile(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1")
	code, _, errs := c.try("limit g 1 --queue 5")
	require.Equal(t, exitUsage, code, errs)
	require.Contains(t, strings.Join(strings.Fields(errs), " "), `use profile "3.11"`)
	require.Empty(t, c.ctl("status").Groups)
	c.limit("g", "1 --queue none")
}

func TestRecordingKeepsAQueueAndTakesNoWaitForServiceTime(t *testing.T) {
	r := startRecorded(t, "--profile", "3.11")
	id := r.limit("g", "1 --queue 3")
	giveUp := r.occupy(id, "")
	// The index's service time is random, so the file must give this search its measured time.
	var waiter sync.WaitGroup
	waiter.Go(func() {
		r.client.DoAt(t.Context(), r.Nodes[1].URL, load.Message{Method: http.MethodGet, Path: "/logs/_search", Group: id})
	})
	r.await(func(s *control.Status) bool { return s.Node("m2").Groups[0].Waiting == 1 })
	time.Sleep(2 * time.Second) // This makes the wait much longer than any service time.
	giveUp()
	waiter.Wait()
	r.limit("g", "1 --queue none")

	text := r.finish()
	require.Contains(t, text, "queue: 3")
	require.Contains(t, text, "queue: none")
	replayed := r.run(0).Searches
	require.Equal(t, 1, replayed.Queued)
	require.Less(t, replayed.Latency.Max-replayed.Wait.Max, replayed.Wait.Max/2)
}

// A count goes on after its client has left.
func TestRecordingTakesAnAbandonedCountAsServed(t *testing.T) {
	r := startRecorded(t, "--profile", "3.11")
	id := r.limit("g", "1 --queue 3")
	giveUp := r.occupy(id, "")
	ctx, leave := context.WithCancel(t.Context())
	var client sync.WaitGroup
	client.Go(func() {
		r.client.DoAt(ctx, r.Nodes[1].URL, load.Message{Method: http.MethodGet, Path: "/logs/_count", Group: id})
	})
	r.await(func(s *control.Status) bool { return s.Node("m2").Groups[0].Waiting == 1 })
	leave()
	client.Wait()
	giveUp()
	r.await(func(s *control.Status) bool { return s.Node("m2").Served == 1 })

	r.finish()
	require.Equal(t, 1, r.run(0).Searches.Served)
}

func TestSizeRefusesTheQueueOfAnyStep(t *testing.T) {
	path := filepath.Join(t.TempDir(), "queue.yaml")
	require.NoError(t, os.WriteFile(path, []byte(`
profile: "3.11"
groups: {g: {node_limit: 1}}
load: {app: {group: g, rate: 20/s, for: 5s}}
steps: [{at: 1s, put_group: g, queue: 100, allow_no_effect: true}]`), 0o600))
	code, _, errs := command("size", path, "--goal", "g.throttled < 1%")
	require.Equal(t, exitUsage, code, errs)
	require.Contains(t, errs, "has a queue")
}

func TestImportKeepsAQueueAndTakesNoWaitForServiceTime(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	c := startControlled(t, "--nodes", "1", "--profile", "3.11")
	id := c.limit("g", "1 --queue 20")
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	client := load.Client{HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	for range 10 {
		clients.Go(func() {
			for ctx.Err() == nil {
				client.DoAt(ctx, c.Nodes[0].URL, searchTaking("100ms", id))
			}
		})
	}
	c.await(func(s *control.Status) bool { return s.Node("m1").Served > 10 })

	code, _, errs := command("import", c.Nodes[0].URL, "--for", "3s", "-o", filepath.Join(t.TempDir(), "counted.yaml"))
	require.Zero(t, code, errs)
	require.Contains(t, strings.Join(strings.Fields(errs), " "), "so their duration is estimated from shard counters")
	require.Contains(t, errs, "next: wlmsim run ")

	path := filepath.Join(t.TempDir(), "polled.yaml")
	code, _, errs = command("import", c.Nodes[0].URL, "--poll", "--for", "2s", "-o", path)
	require.Zero(t, code, errs)
	require.Contains(t, strings.Join(strings.Fields(errs), " "), "the import cannot tell a wait from service time")
	f, err := scenario.Read(path)
	require.NoError(t, err)
	require.Equal(t, wlm.Profile311, f.Profile)
	require.EqualValues(t, 20, f.Groups[0].Queue)
	require.True(t, slices.ContainsFunc(f.Notes(), func(n scenario.Warning) bool { return strings.Contains(n.Message, "request queue") }))
}
