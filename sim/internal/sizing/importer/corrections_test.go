package importer_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// access returns a line of nginx's access log, with times in milliseconds.
func access(user, path string, status, start, took int) string {
	return fmt.Sprintf("192.0.2.1 - %s [17/Mar/2026:09:00:00 +0000] \"POST %s HTTP/1.1\" %d 5 \"-\" \"c\" %.3f %.3f 192.0.2.9:9200\n",
		user, path, status, float64(took)/1000, 1773738000+float64(start+took)/1000)
}

// slow returns a line of a slow log, with times in milliseconds.
func slow(node string, start, took, skipped int) string {
	end := time.UnixMilli(1773738000001 + int64(start+took)).UTC().Format("2006-01-02T15:04:05,000")
	return fmt.Sprintf("[%s][TRACE][c.s.r.slowlog] [%s] took[%dms], took_millis[%[3]d], shards[{total:60, successful:60, skipped:%d, failed:0}], indices[logs], source[{}], id[ann]\n", end, node, took, skipped)
}

func lines(n int, line func(i int) string) string {
	var text strings.Builder
	for i := range n {
		text.WriteString(line(i))
	}
	return text.String()
}

func importFiles(t *testing.T, texts ...string) *scenario.File {
	var paths []string
	for _, text := range texts {
		paths = append(paths, writeFile(t, text))
	}
	r, err := importer.ReadLogs(paths, importer.LogOptions{KeepNames: true})
	require.NoError(t, err)
	return imported(t, r, nil)
}

func entry(f *scenario.File, kind scenario.DistortionKind) (found scenario.Distortion) {
	if f.Imported != nil {
		for _, d := range f.Imported.Distortions {
			if d.Kind == kind {
				found = d
			}
		}
	}
	return found
}

func TestRetriesBecomeTheirFirstAttempt(t *testing.T) {
	attempts := func(start, backoff, throttled int) string {
		return lines(throttled, func(i int) string { return access("ann", "/logs/_search", 429, start+i*backoff, 0) }) +
			access("ann", "/logs/_search", 200, start+throttled*backoff, 900)
	}
	for name, test := range map[string]struct {
		log    string
		starts []time.Duration // in milliseconds
	}{
		"one search":      {attempts(1, 100, 20), []time.Duration{0}},
		"without backoff": {attempts(1, 3, 20), []time.Duration{0}},
		"a burst":         {attempts(1, 100, 5) + attempts(2, 100, 5) + attempts(4, 100, 5), []time.Duration{0, 1, 3}},
		"given up":        {access("ann", "/logs/_search", 429, 1, 0) + attempts(60_001, 0, 0), []time.Duration{0, 60_000}},
		"another user":    {access("bob", "/logs/_search", 429, 1, 0) + attempts(101, 0, 0), []time.Duration{0, 100}},
	} {
		f := importFiles(t, test.log)
		var starts []time.Duration
		for _, row := range f.Trace("requests") {
			starts = append(starts, row.At/time.Millisecond)
		}
		require.Equal(t, test.starts, starts, name)
		require.Equal(t, strings.Count(test.log, " 429 "), entry(f, scenario.LogRetries).Count, name)
	}
}

func TestScrollPagesStayWithTheirScroll(t *testing.T) {
	scroll := func(index string, start, took, pages int) string {
		return access("ann", "/"+index+"/_search?scroll=1m", 200, start, took) +
			lines(pages, func(i int) string { return access("ann", "/_search/scroll", 200, start+(i+1)*(took+5), took) })
	}
	f := importFiles(t, scroll("logs", 1, 500, 3)+scroll("orders", 40, 170, 7)+access("ann", "/web/_search", 200, 500, 5)+access("bob", "/_search/scroll", 200, 9, 9))
	groups := simulate(t, f).Groups
	for name, want := range map[string]int{"logs": 4, "orders": 8, "web": 1, "other": 1} {
		require.Equal(t, want, groups[name].Searches.Sent, name)
	}
	require.Equal(t, 10, entry(f, scenario.LogScrollPages).Count)
	require.Equal(t, 1, entry(f, scenario.LogUnknownScrolls).Count)
}

func TestSkippedShardsDoNoWork(t *testing.T) {
	f := imported(t, readLog(t, lines(30, func(i int) string { return slow("n1", 101*i, 150, 58) })), nil, "cluster.workers=4")
	require.InDelta(t, 150, simulate(t, f).Searches.Latency.P50, 2)
	require.Equal(t, 30, entry(f, scenario.LogSkippedShards).Count)
}

func TestOverlappingFilesCountOnce(t *testing.T) {
	twice := func(node string, from, to int) string { // equal lines within a file are two searches
		return lines(to-from, func(i int) string { return strings.Repeat(slow(node, 1010*(from+i), 600, 0), 2) })
	}
	for name, test := range map[string]struct {
		files []string
		want  int
	}{
		"two copies":       {[]string{twice("n1", 0, 8), twice("n1", 2, 10)}, 20},
		"one in the other": {[]string{twice("n1", 0, 10), twice("n1", 3, 5)}, 20},
		"three, unordered": {[]string{twice("n1", 4, 10), twice("n1", 0, 6), twice("n1", 2, 12)}, 24},
		"two nodes":        {[]string{twice("n1", 0, 8), twice("n2", 2, 10)}, 32},
		"equal by chance":  {[]string{"time\n0.1\n1.5\n2.1\n3.1\n9.1\n", "time\n0.2\n1.5\n2.2\n3.2\n8.1\n"}, 10},
	} {
		require.Len(t, importFiles(t, test.files...).Trace("requests"), test.want, name)
	}
}

func TestWholeSecondsOfTwoNodesAreNoOverlap(t *testing.T) {
	log := func(from, to int, perSecond func(second int) int) string {
		return "time,index\n" + lines(to-from, func(i int) string {
			return strings.Repeat(fmt.Sprintf("2026-03-17T09:00:%02dZ,logs\n", from+i), perSecond(from+i))
		})
	}
	busy := func(second int) int { return 19 + second%2*2 }
	for name, test := range map[string]struct {
		second string
		want   int
	}{
		"a quiet node":    {log(0, 10, func(int) int { return 3 }), 230},
		"as busy a node":  {log(0, 10, func(int) int { return 20 }), 400},
		"a later excerpt": {log(4, 12, busy), 240},
	} {
		require.Len(t, importFiles(t, log(0, 10, busy), test.second).Trace("requests"), test.want, name)
	}
}

func TestJoinedOverlappingFilesGetAWarning(t *testing.T) {
	log := func(node string, from, to int) string {
		return lines(to-from, func(i int) string { return slow(node, 110*(from+i), 20, 0) })
	}
	require.Contains(t, fmt.Sprint(importFiles(t, log("n1", 0, 60)+log("n1", 35, 90)).Imported.Warnings), "25 searches repeat")
	require.Empty(t, importFiles(t, log("n1", 0, 60)+log("n2", 35, 90)).Imported.Warnings)
}

func TestWholeSecondDurationsAreMissingDurations(t *testing.T) {
	for took, want := range map[int]int{1000: 27, 1001: 0} {
		f := importFiles(t, lines(30, func(i int) string { return slow("n1", 101*i, i/27*took, 0) }))
		require.Equal(t, want, entry(f, scenario.LogDurations).Count)
	}
}

func TestRespelledColumnStaysUnusedIfItPreventsAMerge(t *testing.T) {
	const (
		table = "time,nodeName,durationMs\n1s,a,900\n2s,b,900\n"
		dated = `{"time":"2026-10-26T07:33:20.1Z","durationMs":900}` + "\n"
	)
	for _, row := range []struct {
		name     string
		files    []string
		searches int
	}{
		{"two copies", []string{table, table}, 2},
		{"over a year", []string{dated + `{"startTime":"2020-01-01T00:00:00.1Z","durationMs":5}`}, 1},
		{"two formats", []string{
			`{"time":"1s","took":900}` + "\n" + `{"time":"9s","took":900}`,
			`{"time":"5s","requestTime":0.9,"path":"/a/_search"}`,
		}, 3},
	} {
		t.Run(row.name, func(t *testing.T) {
			trace := importFiles(t, row.files...).Trace("requests")
			require.Len(t, trace, row.searches)
			require.Equal(t, 900*time.Millisecond, trace[0].Duration)
		})
	}

	t.Run("a pipe", func(t *testing.T) {
		out, in, err := os.Pipe()
		require.NoError(t, err)
		defer out.Close()
		_, err = in.WriteString(table)
		require.NoError(t, err)
		require.NoError(t, in.Close())
		_, err = importer.ReadLogs([]string{fmt.Sprintf("/dev/fd/%d", out.Fd()), writeFile(t, table)}, importer.LogOptions{})
		require.NoError(t, err)
	})

	exact := strings.Replace(table, "nodeName", "node_name", 1)
	_, err := importer.ReadLogs([]string{writeFile(t, exact), writeFile(t, exact)}, importer.LogOptions{})
	require.ErrorContains(t, err, "seem to record the same searches")
}

func TestUpstreamsThatNameNoNode(t *testing.T) {
	log := func(user string) string {
		return lines(9, func(i int) string { return access(user, "/logs/_search", 200, 1+100*i, int(user[0])) })
	}
	local := strings.NewReplacer("192.0.2.9", "127.0.0.1").Replace
	f := importFiles(t, local(log("ann")), local(log("bob")))
	require.Equal(t, 2, f.Cluster.Data)
	require.NotContains(t, fmt.Sprint(f.Imported.Warnings), "the same upstream")

	f = importFiles(t, log("ann"), log("bob"))
	require.Equal(t, 1, f.Cluster.Data)
	require.Contains(t, fmt.Sprint(f.Imported.Warnings), "the same upstream")
}

func TestOneNodeIsNotTakenForTwo(t *testing.T) {
	const unclear = 0
	for _, row := range []struct {
		first, second string
		nodes         int
	}{
		{"192.0.2.1:9200", "[2001:db8::1]:9200", unclear},
		{"192.0.2.1", "2001:db8::1", unclear},
		{"192.0.2.1:9200", "[::ffff:192.0.2.1]:9200", 1},
		{"192.0.2.1", "::ffff:192.0.2.1", 1},
		{"192.0.2.1:9200", "192.0.2.2:9200", 2},
		{"[2001:db8::1]:9200", "[2001:db8::2]:9200", 2},
		{"127.0.0.1:9200", "[::1]:9201", 2},
		{"127.0.0.1:9200", "[2001:db8::1]:9200", 2},
		{"n1:9200", "[2001:db8::1]:9200", 2},
	} {
		log := fmt.Sprintf("start,took,upstream_addr\n0s,9,%s\n1s,9,%s\n", row.first, row.second)
		if row.nodes != unclear {
			require.Equal(t, row.nodes, importFiles(t, log).Cluster.Data, row)
			continue
		}
		require.Contains(t, refusal(t, searchlog.Options{}, log), "pass --field node=upstream_addr", row)
		confirmed := searchlog.Options{Fields: map[string]string{"node": "upstream_addr"}}
		require.Equal(t, 2, importWith(t, confirmed, log).Cluster.Data, row)
	}
}

func TestSearchesWithoutAUserGetAWarning(t *testing.T) {
	f := importFiles(t, access("ann", "/logs/_search", 200, 1, 50)+access("-", "/logs/_search", 200, 9, 50))
	require.Contains(t, fmt.Sprint(f.Imported.Warnings), "50% of the searches have no user")
}

func TestTruncatedExports(t *testing.T) {
	page := func(second, total int, relation string) string {
		return fmt.Sprintf(`{"hits": {"total": {"value": %d, "relation": %q}, "hits": [{"_source": {"time": "2026-03-17T09:00:0%d.5Z", "took": 9}}]}}`, total, relation, second)
	}
	require.Equal(t, 4, entry(importFiles(t, page(0, 5, "eq")), scenario.LogTruncated).Count)
	require.Zero(t, entry(importFiles(t, page(0, 2, "eq"), page(1, 2, "eq")), scenario.LogTruncated), "all pages")
	f := importFiles(t, page(0, 10000, "gte"))
	require.Equal(t, scenario.Distortion{Kind: scenario.LogTruncated}, entry(f, scenario.LogTruncated))
	require.Contains(t, f.Imported.Warnings, "the export has 1 of at least 10000 hits")
}

func TestOnlyASecondSourceIsACheck(t *testing.T) {
	r := readLog(t, lines(50, func(i int) string { return slow("n1", 100*i, 20, 0) }))
	for want, d := range map[string]*importer.Draft{
		"^nothing":                  r.Replay(nil, "trace.csv"),
		"^nothing;":                 steady().watch(t).Draft(1, true),
		"^rate: 10.2/s in the log,": r.Replay(steady().watch(t), "trace.csv"),
	} {
		require.NoError(t, d.Verify())
		require.Len(t, d.Checked, 1)
		require.Regexp(t, want, d.Checked[0])
	}
}
