package importer_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// realSearch is a search of a generated workload, in milliseconds.
type realSearch struct{ start, took int }

func (s realSearch) end() int { return s.start + s.took }

// steadyWorkload returns 200 searches with random arrivals and durations, of which the first starts at 0.
func steadyWorkload(random *rand.Rand) (work []realSearch) {
	gap, median := 20+60*random.Float64(), 30+100*random.Float64()
	for at := 0; len(work) < 200; at += 1 + int(gap*random.ExpFloat64()) {
		work = append(work, realSearch{at, 1 + int(median*math.Exp(0.4*random.NormFloat64()))})
	}
	return work
}

// burstyWorkload returns bursts whose searches start together, and end far apart.
func burstyWorkload() (work []realSearch) {
	for i := range 240 {
		work = append(work, realSearch{3000*(i/8) + i%8, 10 << (i % 8)})
	}
	return work
}

const epochMS = 1_773_738_000_000

func dateOf(ms int, layout string) string {
	return time.UnixMilli(int64(epochMS + ms)).UTC().Format(layout)
}
func iso(ms int) string     { return dateOf(ms, "2006-01-02T15:04:05.000Z") }
func seconds(ms int) string { return fmt.Sprintf("%.3f", float64(ms)/1000) }

// logFormat writes a workload as a log. line returns the lines for search number i.
type logFormat struct {
	name, header string
	line         func(i int, s realSearch) string
}

func (f logFormat) render(work []realSearch) string {
	return f.header + lines(len(work), func(i int) string { return f.line(i, work[i]) + "\n" })
}

func appLine(s realSearch, members string, args ...any) string {
	return fmt.Sprintf(`{"start_time":%q,%s}`, iso(s.start), fmt.Sprintf(members, args...))
}

func nginxLine(s realSearch, request string, words string) string {
	return fmt.Sprintf(`192.0.2.1 - ann [%s +0000] "%s HTTP/1.1" 200 512 "-" "c" %s`, dateOf(s.end(), "02/Jan/2006:15:04:05"), request, words)
}

func slowLogLine(_ int, s realSearch) string {
	return fmt.Sprintf("[%s][TRACE][c.s.r.slowlog] [n1] took[%dms], took_millis[%[2]d], indices[logs], source[{}], id[]",
		dateOf(s.end(), "2006-01-02T15:04:05,000"), s.took)
}

func labelled(s realSearch) string {
	return fmt.Sprintf("rt=%s msec=%s", seconds(s.took), seconds(epochMS+s.end()))
}

// clearFormats leave no doubt.
var clearFormats = []logFormat{
	{"slow log", "", slowLogLine},
	{"slow log in Docker's wrapper", "", func(i int, s realSearch) string {
		return fmt.Sprintf(`{"log":%q,"stream":"stdout","time":%q}`, slowLogLine(i, s)+"\n", iso(s.end()+3))
	}},
	{"slow log in JSON", "", func(_ int, s realSearch) string {
		return fmt.Sprintf(`{"type":"search_request_slowlog","timestamp":%q,"took_millis":"%d","indices":"[logs]"}`, iso(s.end()), s.took)
	}},
	{"Query Insights", "", func(i int, s realSearch) string {
		return fmt.Sprintf(`{"timestamp":%d,"id":"q%d","indices":["logs"],"measurements":{"latency":{"number":%d}}}`, epochMS+s.start, i, s.took)
	}},
	{"nginx with a connect time and writes", "", func(_ int, s realSearch) string {
		return nginxLine(s, "POST /logs/_search", "0.001 "+labelled(s)) + "\n" + nginxLine(s, "POST /_bulk", "0.001 "+labelled(s))
	}},
	{"nginx in JSON with camel case", "", func(_ int, s realSearch) string {
		return fmt.Sprintf(`{"timestamp":%q,"requestUri":"/logs/_search","requestTime":%s}`, iso(s.end()), seconds(s.took))
	}},
	{"Caddy with units", "", func(_ int, s realSearch) string {
		return fmt.Sprintf(`{"ts":%s,"logger":"http.log.access","request":{"uri":"/logs/_search"},"duration":"%dms"}`, seconds(epochMS+s.end()), s.took)
	}},
	{"Traefik", "", func(_ int, s realSearch) string {
		return fmt.Sprintf(`{"time":%q,"StartUTC":%q,"Duration":"%dms","path":"/logs/_search"}`, iso(s.end()), iso(s.start), s.took)
	}},
	{"a trace with bare durations", "time,index,duration\n", func(_ int, s realSearch) string {
		return fmt.Sprintf("%dms,logs,%d", s.start, s.took)
	}},
	{"starts and ends", "start_time,end_time,index\n", func(_ int, s realSearch) string {
		return iso(s.start) + "," + iso(s.end()) + ",logs"
	}},
	{"starts and ends from a spreadsheet", "Start;End\n", func(_ int, s realSearch) string {
		return dateOf(s.start, "02.01.2006 15:04:05,000") + ";" + dateOf(s.end(), "02.01.2006 15:04:05,000")
	}},
	{"numeric starts and ends", "", func(_ int, s realSearch) string {
		return fmt.Sprintf(`{"startTimeMs":%d,"endTimeMs":%d,"index":"logs"}`, s.start, s.end())
	}},
	{"preflights and cleared scrolls", "start_time,verb,path,duration_ms\n", func(_ int, s realSearch) string {
		return fmt.Sprintf("%s,OPTIONS,/logs/_search,1\n%[1]s,POST,/logs/_search,%d\n%[1]s,DELETE,/_search/scroll,1", iso(s.start), s.took)
	}},
	{"searches for a method's name", "", func(_ int, s realSearch) string {
		return appLine(s, `"path":"/logs/_search","query":"OPTIONS","branch":"HEAD","took_ms":%d`, s.took)
	}},
	{"two units", "", func(i int, s realSearch) string {
		if i%2 == 0 {
			return appLine(s, `"took_ms":%d`, s.took)
		}
		return appLine(s, `"duration_s":%s`, seconds(s.took))
	}},
	{"messages about searches", "", func(i int, s realSearch) string {
		return appLine(s, `"msg":%q,"took_ms":%d`, []string{"slow search", fmt.Sprint("Search ", i, " done")}[i%2], s.took)
	}},
	{"Python's modules", "", func(i int, s realSearch) string {
		return appLine(s, `"levelname":"INFO","name":"search","module":%q,"took_ms":%d`, []string{"views", "api"}[i%2], s.took)
	}},
	{"some paths", "", func(i int, s realSearch) string {
		return appLine(s, `"index":"logs",%s"took_ms":%d`, []string{`"path":"/logs/_search",`, ""}[i%2], s.took)
	}},
}

// spansOf returns the starts and durations of a trace, in milliseconds from its first search.
func spansOf(rows []scenario.Traced) (spans []realSearch) {
	for _, row := range rows {
		spans = append(spans, realSearch{int((row.At - rows[0].At).Round(time.Millisecond).Milliseconds()), int(row.Duration.Milliseconds())})
	}
	slices.SortFunc(spans, func(a, b realSearch) int { return cmp.Or(a.start-b.start, a.took-b.took) })
	return spans
}

// asTrace returns a scenario whose load replays a log.
func asTrace(t *testing.T, log string) *scenario.File {
	path := writeFile(t, log)
	require.NoError(t, os.WriteFile(path+".yaml", []byte("load: {requests: {trace: file}}"), 0o666))
	f, err := scenario.Read(path + ".yaml")
	require.NoError(t, err, "The scenario must open, whatever the log leaves unclear.")
	return f
}

// readBothWays returns the searches of a log, or else its doubt. It fails if a load and an import differ in either.
func readBothWays(t *testing.T, log string) (spans []realSearch, doubt string) {
	f, path := asTrace(t, log), writeFile(t, log)
	requests, err := importer.ReadLogs([]string{path}, importer.LogOptions{})
	if err != nil {
		require.Len(t, f.TraceDoubts(), 1, "only the import has refused: %v", err)
		doubt = f.TraceDoubts()[0].Message
		require.Contains(t, doubt, strings.TrimPrefix(err.Error(), path+": "))
		return nil, doubt
	}
	require.Empty(t, f.TraceDoubts())
	spans = spansOf(f.Trace("requests"))
	require.Equal(t, spans, spansOf(imported(t, requests, nil).Trace("requests")))
	return spans, ""
}

func TestLoadAndImportFindTheWorkloadInEveryFormat(t *testing.T) {
	savings := []func(string) string{
		func(log string) string { return log },
		func(log string) string { return "\uFEFF" + strings.ReplaceAll(log, "\n", "\r\n") },
		func(log string) string { return strings.TrimSpace(log) },
	}
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	for _, format := range testenv.Sample(clearFormats) {
		t.Run(format.name, func(t *testing.T) {
			for range testenv.Iterations(2, 30) {
				work := steadyWorkload(random)
				spans, doubt := readBothWays(t, savings[random.IntN(len(savings))](format.render(work)))
				require.Empty(t, doubt)
				require.Equal(t, work, spans)
			}
		})
	}
}

// These logs lack a part of the workload, or can raise a doubt by chance. So only the two ways are compared.
func TestLoadAndImportAgreeOnInexactLogs(t *testing.T) {
	formats := []logFormat{
		{"audit log", "", func(i int, s realSearch) string {
			return fmt.Sprintf(`{"@timestamp":%q,"audit_category":"GRANTED_PRIVILEGES","audit_request_privilege":"indices:data/read/search",`+
				`"audit_trace_indices":["logs"],"audit_request_effective_user":"u%d"}`, iso(s.start), i%3)
		}},
		{"whole seconds", "", func(_ int, s realSearch) string { return nginxLine(s, "GET /logs/_search", seconds(s.took)) }},
		{"retries and errors", "start_time,user,duration_ms,status\n", func(i int, s realSearch) string {
			return fmt.Sprintf("%s,u%d,%d,%d", iso(s.start), i%3, s.took, []int{200, 429, 200, 502, 200, 403, 504}[i%7])
		}},
		{"timeouts without durations", "", func(i int, s realSearch) string {
			if i%10 == 9 {
				return appLine(s, `"user":"ann","status":504`)
			}
			return appLine(s, `"user":"ann","status":200,"took_ms":%d`, s.took)
		}},
		{"times that may be ends", "time,user,index,duration\n", func(i int, s realSearch) string {
			return fmt.Sprintf("%s,u%d,logs,%dms", iso(s.end()), i%5, s.took)
		}},
	}
	random := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	for _, format := range testenv.Sample(formats) {
		t.Run(format.name, func(t *testing.T) {
			for range testenv.Iterations(2, 30) {
				spans, doubt := readBothWays(t, format.render(steadyWorkload(random)))
				require.True(t, len(spans) > 100 || strings.Contains(doubt, "--time-is"), doubt)
			}
			readBothWays(t, format.render(burstyWorkload()))
		})
	}
}

func TestDoubtIsSettledByItsFlagOrByItsEdit(t *testing.T) {
	type options = searchlog.Options
	replace := func(pattern, by string) func(string) string {
		return func(log string) string { return regexp.MustCompile(pattern).ReplaceAllString(log, by) }
	}
	besides := func(search, other string) func(int, realSearch) string {
		return func(i int, s realSearch) string {
			return appLine(s, strings.ReplaceAll(search, "#", fmt.Sprint(i))+`,"took_ms":%d`, s.took) + "\n" + appLine(s, `%s,"took_ms":700`, other)
		}
	}
	for _, row := range []struct {
		logFormat
		flag     string
		options  options
		edit     string
		followed func(string) string
	}{
		{logFormat{"ends", "timestamp,index,duration_ms\n", func(_ int, s realSearch) string { return fmt.Sprint(iso(s.end()), ",logs,", s.took) }},
			"--time-is end", options{TimeIs: "end"}, `rename "timestamp" to start_time or end_time`, replace("timestamp", "end_time")},
		{logFormat{"ends of bursts by several users", "timestamp,user,duration_ms\n", func(i int, s realSearch) string {
			return fmt.Sprint(iso(s.end()), ",u", i%8, ",", s.took)
		}}, "--time-is end", options{TimeIs: "end"}, `rename "timestamp" to start_time or end_time`, replace("timestamp", "end_time")},
		{logFormat{"took in seconds", "", func(_ int, s realSearch) string { return appLine(s, `"took":%s`, seconds(s.took)) }},
			"--duration-unit", options{DurationUnit: "s"}, "with its unit", replace(`"took":([\d.]+)`, `"took":"${1}s"`)},
		{logFormat{"loggers", "", besides(`"logger":"search"`, `"logger":"db"`)},
			"--logger", options{Loggers: []string{"search"}}, "remove the records", replace(`.*"db".*\n`, "")},
		{logFormat{"messages", "", besides(`"msg":"Search # done"`, `"msg":"mail sent"`)},
			"--field logger=msg --logger KIND", options{Fields: map[string]string{"logger": "msg"}, Loggers: []string{"search"}},
			"remove the records", replace(`.*mail.*\n`, "")},
		{logFormat{"messages about OpenSearch", "", besides(`"msg":"search done"`, `"msg":"indexed into OpenSearch"`)},
			"--field logger=msg --logger KIND", options{Fields: map[string]string{"logger": "msg"}, Loggers: []string{"search"}},
			"remove the records", replace(`.*indexed.*\n`, "")},
		{logFormat{"connections without a path", "", besides(`"path":"/logs/_search"`, `"path":null`)},
			"--field path=path", options{Fields: map[string]string{"path": "path"}}, "remove those records", replace(`.*null.*\n`, "")},
		{logFormat{"unread paths", "", besides(`"target":"/logs/_search"`, `"target":"/_bulk"`)},
			"--field path=target", options{Fields: map[string]string{"path": "target"}}, `rename "target" to path`, replace("target", "path")},
		{logFormat{"a connect time", "", func(_ int, s realSearch) string {
			return nginxLine(s, "GET /logs/_search", fmt.Sprintf("0.001 %s %s", seconds(s.took), seconds(epochMS+s.end())))
		}}, "--field duration=longest-word", options{Fields: map[string]string{"duration": "longest-word"}},
			"label the words", replace(` 0\.001 `, " 0.001 rt=")},
		{logFormat{"two addresses", "", func(i int, s realSearch) string {
			return nginxLine(s, "GET /logs/_search", labelled(s)+" ua="+[]string{"192.0.2.9", "[2001:db8::9]"}[i%2]+":9200")
		}}, "--field node=upstream_addr", options{Fields: map[string]string{"node": "upstream_addr"}},
			"replace each IPv6 address", replace(`\[2001:db8::9\]`, "192.0.2.9")},
	} {
		t.Run(row.name, func(t *testing.T) {
			work := burstyWorkload()
			log := row.render(work)
			_, doubt := readBothWays(t, log)
			require.Contains(t, doubt, row.flag)
			require.Equal(t, work, spansOf(importWith(t, row.options, log).Trace("requests")))

			require.Contains(t, doubt, row.edit)
			spans, doubt := readBothWays(t, row.followed(log))
			require.Empty(t, doubt)
			require.Equal(t, work, spans)
		})
	}
}

func TestFileWithTheColumnsOfATraceKeepsItsMeaning(t *testing.T) {
	bursts := func(count, size, every, took int) (work []realSearch) {
		for i := range count * size {
			work = append(work, realSearch{every * (i / size), took})
		}
		return work
	}
	wholeSeconds := func(_ int, s realSearch) string {
		return fmt.Sprintf("%s,logs,%d", dateOf(s.start, time.RFC3339), s.took)
	}
	for _, row := range []struct {
		name string
		work []realSearch
		line func(int, realSearch) string
	}{
		{"a few bursts", bursts(2, 10, 1000, 1800), wholeSeconds},
		{"many bursts", bursts(40, 12, 3000, 80), wholeSeconds},
		{"a burst in every second", bursts(40, 5, 1000, 80), wholeSeconds},
		{"long searches", bursts(2, 10, 1000, 15_000), wholeSeconds},
		{"searches that would start together as ends", []realSearch{{0, 100}, {1000, 1100}, {2000, 2100}, {3000, 3100}, {9000, 9100}}, wholeSeconds},
		{"a regular job", bursts(12, 4, 15_000, 100), wholeSeconds},
		{"short bare durations", bursts(30, 3, 1000, 5), func(_ int, s realSearch) string { return fmt.Sprint(s.start/1000, ",logs,", s.took) }},
	} {
		t.Run(row.name, func(t *testing.T) {
			spans, doubt := readBothWays(t, logFormat{header: "time,index,duration\n", line: row.line}.render(row.work))
			require.Empty(t, doubt)
			require.Equal(t, row.work, spans)
		})
	}
}

func TestColumnThatWasOnceIgnoredLeavesTheScenarioValid(t *testing.T) {
	f := asTrace(t, records(3, `"indexName":"orders","took_ms":120`))
	require.ErrorContains(t, f.TraceDoubts(), `"orders"`)
}

func TestEndsThatDoNotFitTheirStartsAreADoubt(t *testing.T) {
	work := steadyWorkload(rand.New(rand.NewPCG(testenv.Seed(t), 2)))
	for _, layout := range []string{time.TimeOnly, time.RFC3339} {
		line := func(_ int, s realSearch) string { return iso(s.start) + "," + dateOf(s.end(), layout) + ",logs" }
		log := logFormat{header: "start_time,end_time,index\n", line: line}.render(work)
		_, doubt := readBothWays(t, log)
		require.Contains(t, doubt, "--field time=start_time")
		ignoringEnds := searchlog.Options{Fields: map[string]string{"time": "start_time"}}
		require.Len(t, importWith(t, ignoringEnds, log).Trace("requests"), len(work))
	}
}

func TestClustersSettingsDecideWhetherASlowLogHasAThreshold(t *testing.T) {
	const prefix = "cluster.search.request.slowlog."
	// Searches with a fixed minimum cost look like a threshold of 100 ms, and those of a steady workload do not.
	withEdge := lines(400, func(i int) string { return slowLogLine(i, realSearch{50 * i, 100 + i}) + "\n" })
	withoutEdge := lines(400, func(i int) string {
		return slowLogLine(i, realSearch{50 * i, 117 + int(40*math.Cbrt(float64(i)))}) + "\n"
	})
	for _, row := range []struct {
		name, log string
		settings  object
		want      time.Duration
	}{
		{"unknown settings", withEdge, nil, 100 * time.Millisecond},
		{"a threshold of 0", withEdge, object{prefix + "threshold.warn": "5s", prefix + "threshold.trace": "0ms"}, 0},
		{"no edge", withoutEdge, nil, 0},
		{"a threshold without an edge", withoutEdge, object{prefix + "threshold.info": "50ms"}, 50 * time.Millisecond},
		{"a level that hides the threshold of 0", withoutEdge,
			object{prefix + "level": "INFO", prefix + "threshold.info": "50ms", prefix + "threshold.trace": "0ms"}, 50 * time.Millisecond},
		{"a threshold that was raised later", withoutEdge, object{prefix + "threshold.warn": "5s"}, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			seen := fake{indices: []string{"logs"}, responses: object{"/_cluster/settings": object{"persistent": row.settings}}}.watch(t)
			f := imported(t, readLog(t, row.log), seen)
			require.Equal(t, row.want, time.Duration(entry(f, scenario.LogThreshold).Time))
		})
	}
}

func TestImportOfAClusterAloneWritesNoNames(t *testing.T) {
	f := withRules(
		object{"id": "1", "workload_group": "a", "principal": object{"username": []string{"ann.example", "team-*"}}},
		object{"id": "2", "workload_group": "a", "principal": object{"role": []string{"auditors"}}})
	f.traffic = steady().traffic
	seen := f.watch(t)
	names := regexp.MustCompile(`ann\.example|team-|auditors`)
	require.NotRegexp(t, names, string(seen.Draft(1, false).Text()))
	require.Len(t, names.FindAllString(string(seen.Draft(1, true).Text()), -1), 3)
}

func TestMistypedRowOfAShortTraceIsAnErrorEvenWithDates(t *testing.T) {
	const log = "time,index,duration\n2026-03-17T09:00:00.1Z,logs,9ms\n2026-03-17T09:0:01.1X,logs,9ms\n2026-03-17T09:00:02.1Z,logs,9ms\n"
	require.Contains(t, refusal(t, searchlog.Options{}, log), "line 3: invalid time")

	path := writeFile(t, log)
	require.NoError(t, os.WriteFile(path+".yaml", []byte("load: {requests: {trace: file}}"), 0o666))
	_, err := scenario.Read(path + ".yaml")
	require.ErrorContains(t, err, "file:3:1: invalid time")
}

func TestLoadAndImportAgreeOnMissingDurations(t *testing.T) {
	work := steadyWorkload(rand.New(rand.NewPCG(testenv.Seed(t), 3)))
	const every = 20
	for status, gaps := range map[int]int{200: 1, 499: 0} {
		log := logFormat{header: "start_time,index,duration_ms,status\n", line: func(i int, s realSearch) string {
			if i%every == 1 {
				return fmt.Sprint(iso(s.start), ",logs,N/A,", status)
			}
			return fmt.Sprint(iso(s.start), ",logs,", s.took, ",200")
		}}.render(work)
		replayed, imported := asTrace(t, log), importFiles(t, log)

		want := scenario.Distortion{Kind: scenario.LogDurations, Count: len(work) / every}
		require.Contains(t, replayed.TraceDistortions(), want)
		require.Contains(t, imported.Imported.Distortions, want)
		for _, f := range []*scenario.File{replayed, imported} {
			require.Len(t, f.Gaps(), gaps)
			for _, gap := range f.Gaps() {
				require.Equal(t, scenario.Distortion{Kind: scenario.LogLost, Count: want.Count}, gap.Distortion)
			}
		}
	}
}

func TestLoadSaysOnceThatItsLogMayHaveAThreshold(t *testing.T) {
	log := "start_time,index,duration_ms\n" + lines(100, func(i int) string {
		return fmt.Sprintf("%s,logs,%d\n", iso(137*i), 300+int(-200*math.Log(1-float64(i)/100)))
	})
	notes := fmt.Sprint(asTrace(t, log).Notes())
	require.Contains(t, notes, "file may lack its fast searches: no search took under 300ms")
	require.Equal(t, 1, strings.Count(notes, "no search took under"))
}
