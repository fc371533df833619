package combinations

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// readmeCluster has the README's group and rule, a group without a rule, and a load that sends one burst.
const readmeCluster = `
groups:
  analytics: {node_limit: 10, attribute: username}
  other: {node_limit: 2, attribute: username}
rules: {logs: {group: analytics, indices: [logs]}}
load:
  web: {user: ann, index: logs, via: d1, burst: 13, every: 1h, for: 1h, takes: 6s}
`

// liveCounts are the counts of a node, a load or a burst in the JSON of ctl.
type liveCounts struct {
	Name                                         string
	Served, Partial, Throttled, Rejected, Failed int
	Causes                                       result.Causes
}

// overNodeLimit returns the counts of searches that were either served or throttled by a node limit.
func overNodeLimit(name string, served, throttled int) liveCounts {
	return liveCounts{Name: name, Served: served, Throttled: throttled, Causes: result.Causes{NodeLimit: throttled}}
}

// text returns the counts of [overNodeLimit] as ctl and the log print them.
func (c liveCounts) text() string {
	const form = "%d served, %d throttled (429: over the node limit), 0 errors\n"
	return fmt.Sprintf(form, c.Served, c.Throttled)
}

type liveStatus struct {
	Profile      string
	Notes        []string
	Nodes, Loads []liveCounts
}

func (s liveStatus) node(name string) liveCounts {
	return s.Nodes[slices.IndexFunc(s.Nodes, func(n liveCounts) bool { return n.Name == name })]
}

// Each subtest goes on after another has failed, so that one run shows every view that disagrees.
func TestViewsOfALiveClusterAgree(t *testing.T) {
	for _, v := range liveVariants(1) {
		t.Run(v.String(), func(t *testing.T) {
			t.Parallel()
			c := startUp(t, v.writeScenario(t, readmeCluster))
			t.Run("load", c.checkLoad)
			t.Run("burst", c.checkBursts)
			t.Run("notes", c.checkNotes)
			t.Run("profile", func(t *testing.T) { c.checkProfile(t, v.profile) })
			t.Run("injected", func(t *testing.T) { c.checkInjected429(t, v.profile) })
		})
	}
}

func (c *upProcess) checkLoad(t *testing.T) {
	want := overNodeLimit("web", 10, 3)
	status := c.await(t, func(s liveStatus) bool {
		return len(s.Loads) == 1 && s.Loads[0].Served+s.Loads[0].Throttled+s.Loads[0].Failed == 13
	})
	require.Equal(t, want, status.Loads[0])
	require.Equal(t, overNodeLimit("d1", 10, 3), status.node("d1"))
	text := c.ctl(t, "status")
	require.Contains(t, text, `load "web", as its clients saw them: `+want.text())
	require.Contains(t, text, "searches sent to d1, including retries: "+want.text())
	c.awaitLog(t, "3 throttled (429: over the node limit)")
	require.NotContains(t, c.log(t), "unknown")
}

// checkBursts sends bursts as the page's controls do: by the rules, to the rule's own group, and to another.
func (c *upProcess) checkBursts(t *testing.T) {
	total := overNodeLimit("m1", 0, 0)
	for _, row := range []struct {
		group, format string
		want          liveCounts
	}{
		{"", "json", overNodeLimit("", 10, 5)},
		{"analytics", "text", overNodeLimit("", 10, 5)},
		{"other", "json", overNodeLimit("", 2, 13)},
	} {
		total = overNodeLimit("m1", total.Served+row.want.Served, total.Throttled+row.want.Throttled)

		// The admitted searches keep their permits until all the others have ended.
		c.ctl(t, "hold m1 coordinator.merged")
		var printed bytes.Buffer
		burst := c.command(t, "burst m1 --as alice --searches 15 --takes 0s --group="+row.group+" --format "+row.format)
		burst.Stdout = &printed
		require.NoError(t, burst.Start())
		c.await(t, func(s liveStatus) bool { return s.node("m1").Throttled+s.node("m1").Failed >= total.Throttled })
		c.ctl(t, "heal")
		require.NoError(t, burst.Wait(), "%s", &printed)

		if row.format == "text" {
			require.Equal(t, row.want.text(), printed.String())
		} else {
			var got liveCounts
			require.NoError(t, json.Unmarshal(printed.Bytes(), &got))
			assert.Equal(t, row.want, got, row.group)
		}
		require.Equal(t, total, c.status(t).node("m1"))
	}
	require.Contains(t, c.ctl(t, "status"), "searches sent to m1, including retries: "+total.text())
}

func (c *upProcess) checkNotes(t *testing.T) {
	notes := c.status(t).Notes
	require.Len(t, notes, 1)
	require.Contains(t, notes[0], `group "other" has a limit but no rule`)
	require.Contains(t, c.ctl(t, "status"), notes[0])
	c.awaitLog(t, notes[0])
}

func (c *upProcess) checkProfile(t *testing.T, profile string) {
	require.Equal(t, profile, c.status(t).Profile)
	require.Contains(t, c.ctl(t, "status"), " profile "+profile+"\n")
	c.awaitLog(t, " profile "+profile+"\n")
}

func (c *upProcess) checkInjected429(t *testing.T, profile string) {
	want := `"reason":"Node-level workload group throttle limit reached: 1 concurrent in-flight requests"`
	if profile == wlm.Profile310 || profile == wlm.Profile311 {
		want = `"reason":"Request throttled: workload group [wlmsim] reached its per-node limit of 1 concurrent requests."`
	}
	node := c.Nodes[0].URL
	send(t, http.MethodPut, node+"/_wlmsim/throttle", `{"next": 2}`)
	require.Contains(t, send(t, http.MethodPost, node+"/logs/_search", "{}"), want)
	warning, counts, _ := strings.Cut(c.ctl(t, "burst --searches 1"), "\n")
	require.Contains(t, warning, `An injected failure of kind "throttle" is in force`)
	require.Equal(t, overNodeLimit("", 0, 1).text(), counts)
}

// upProcess is a running wlmsim up, with what it has printed at its start.
type upProcess struct {
	Control string
	Nodes   []struct{ URL string }

	dir string
}

// startUp runs the scenario in a directory on free ports, until the test ends.
func startUp(t *testing.T, dir string) *upProcess {
	args := "up --scenario file.yaml --allow-faults --http 127.0.0.1:0 --format json --exit-with-parent"
	up := wlmsim(t, dir, strings.Fields(args)...)
	log, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	defer log.Close()
	up.Stderr = log
	out, err := up.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, up.Start())
	c := &upProcess{dir: dir}
	t.Cleanup(func() {
		require.NoError(t, up.Process.Signal(os.Interrupt))
		require.NoError(t, up.Wait(), c.log(t))
	})
	require.NoError(t, json.NewDecoder(out).Decode(c))
	return c
}

func (c *upProcess) command(t *testing.T, args string) *exec.Cmd {
	return wlmsim(t, c.dir, strings.Fields("ctl --control "+c.Control+" "+args)...)
}

func (c *upProcess) ctl(t *testing.T, args string) string {
	out, err := c.command(t, args).CombinedOutput()
	require.NoError(t, err, "ctl %s: %s", args, out)
	return string(out)
}

func (c *upProcess) status(t *testing.T) (s liveStatus) {
	require.NoError(t, json.Unmarshal([]byte(c.ctl(t, "status --format json")), &s))
	return s
}

// await polls the route that the live page polls, which is cheaper than a process. It then returns
// the status that ctl prints.
func (c *upProcess) await(t *testing.T, done func(liveStatus) bool) liveStatus {
	poll(t, "the status", func() bool {
		var s liveStatus
		require.NoError(t, json.Unmarshal([]byte(send(t, http.MethodGet, c.Control+"/_wlmsim/ctl/status", "")), &s))
		return done(s)
	})
	return c.status(t)
}

func (c *upProcess) log(t *testing.T) string {
	text, err := os.ReadFile(filepath.Join(c.dir, "log"))
	require.NoError(t, err)
	return string(text)
}

func (c *upProcess) awaitLog(t *testing.T, text string) {
	poll(t, "a log with "+text, func() bool { return strings.Contains(c.log(t), text) })
}

// poll is like require.Eventually, but calls done on the test's goroutine, where it may fail the test.
func poll(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(100 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "gave up waiting for %s", what)
	}
}

// send returns the body of the response to an HTTP request.
func send(t *testing.T, method, url, body string) string {
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(text)
}
