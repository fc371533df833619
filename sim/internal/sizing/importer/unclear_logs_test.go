package importer_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// records returns n lines of JSON, each with a time and the given members.
func records(n int, members string) string {
	return lines(n, func(i int) string {
		return fmt.Sprintf(`{"time":"2027-01-02T10:00:00.%03dZ",%s}`+"\n", 11+7*i*i, members)
	})
}

func importWith(t *testing.T, o searchlog.Options, text string) *scenario.File {
	r, err := importer.ReadLogs([]string{writeFile(t, text)}, importer.LogOptions{Options: o})
	require.NoError(t, err)
	return imported(t, r, nil)
}

// refusal returns the error with which the logs are refused.
func refusal(t *testing.T, o searchlog.Options, texts ...string) string {
	var paths []string
	for _, text := range texts {
		paths = append(paths, writeFile(t, text))
	}
	_, err := importer.ReadLogs(paths, importer.LogOptions{Options: o})
	require.Error(t, err)
	return err.Error()
}

// Each log has three searches of 120 ms.
func TestUnclearLogIsRefusedUntilItsAdviceIsFollowed(t *testing.T) {
	type options = searchlog.Options
	choose := func(names ...string) options { return options{Loggers: names} }
	chooseIn := func(field, name string) options {
		return options{Fields: map[string]string{"logger": field}, Loggers: []string{name}}
	}
	unit := func(name string) options { return options{DurationUnit: name} }
	field := func(meaning, name string) options { return options{Fields: map[string]string{meaning: name}} }
	const search, other = `"user":"ann","took_ms":120`, `"user":"ann","took_ms":7`
	nginx := func(words string) string {
		return lines(3, func(i int) string {
			return strings.Replace(access("ann", "/logs/_search", 200, 1000*i, 120), `"c" 0.120`, `"c" `+words, 1)
		})
	}
	for _, row := range []struct {
		name, log, advice string
		settle            options
	}{
		{"two timed loggers", records(3, `"logger":"a",`+search) + records(2, `"logger":"db",`+other),
			`--logger NAME[,NAME]. It has "a" (3 records), "db" (2 records)`, choose("a")},
		{"a logger that would be left out", records(3, `"logger":"a","userId":"ann","tookMs":120`) + records(1, `"logger":"b","indexName":"a","tookMs":7`),
			`"a" (3 records)`, choose("a")},
		{"records without a logger", records(3, search) + records(2, `"logger":"db",`+other), `"" (3 records)`, choose("")},
		{"Serilog", records(3, `"SourceContext":"a",`+search) + records(2, `"SourceContext":"db",`+other),
			"logger=SourceContext", chooseIn("SourceContext", "a")},
		{"pino", records(3, `"level":30,"name":"a",`+search) + records(2, `"level":30,"name":"db",`+other),
			`That field has "a" (3 records), "db" (2 records)`, chooseIn("name", "a")},
		{"a name on some records", records(3, `"level":30,`+search) + records(2, `"level":30,"name":"db",`+other),
			`"" (3 records)`, chooseIn("name", "")},
		{"a category that is no logger", "time,level,category,took_ms\n0s,INFO,books,120\n1s,INFO,cars,120\n3s,INFO,toys,120\n",
			"If every record is a search, pass --logger", choose("")},
		{"untimed records", records(3, `"msg":"found",`+search) + records(2, `"msg":"login","user":"bob"`),
			"(2 of 5) may not be searches", chooseIn("msg", "found")},
		{"took in seconds", records(3, `"took":0.120`), `"took" is unclear: pass --duration-unit`, unit("s")},
		{"took in microseconds", records(3, `"took":120000`), "--duration-unit", unit("us")},
		{"no unit", records(3, `"duration":120`), `"duration" is unclear`, unit("ms")},
		{"request_time in milliseconds", records(3, `"request_time":120`), "--duration-unit", unit("ms")},
		{"a respelled field without a unit", records(3, `"user":"ann","responseTime":0.12`), "--duration-unit", unit("s")},
		{"a respelled field with an unclear mark", "time;user;durationUs\n0s;ann;120.000\n1s;ann;120.000\n3s;ann;120.000\n",
			"--decimal-mark", options{DecimalMark: "comma"}},
		{"a second field without a unit", records(1, search) + records(2, `"user":"ann","took":0.12`), `"took" is unclear`, unit("s")},
		{"unread paths", records(3, `"target":"/a/_search",`+search) + records(2, `"target":"/a/_bulk",`+other),
			"path=target", field("path", "target")},
		{"a message that quotes a path", records(1, `"msg":"GET /a/_search was slow",`+search) + records(2, search),
			"If every record is a search, pass --logger", choose("")},
		{"a connect time first", nginx("0.001 0.120"), "--field duration=longest-word if it is 0.120", field("duration", "longest-word")},
		{"a connection's age last", nginx("0.120 55.000"), "--field duration=first-word if it is 0.120", field("duration", "first-word")},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Contains(t, refusal(t, options{}, row.log), row.advice)

			trace := importWith(t, row.settle, row.log).Trace("requests")
			require.Len(t, trace, 3)
			for _, search := range trace {
				require.Equal(t, 120*time.Millisecond, search.Duration)
			}
		})
	}
}

func TestDurationsInAColumnNamedTimeAreRefusedUntilChosen(t *testing.T) {
	durations := []int{900, 350, 820, 410, 760, 300}
	for _, name := range []string{"date", "timestamp"} {
		for header, format := range map[string]string{
			name + ",user,time\n": "2027-01-02T10:00:00.%03dZ,ann,%d\n",
			"":                    `{"` + name + `":"2027-01-02T10:00:00.%03dZ","user":"ann","time":%d}` + "\n",
		} {
			log := header + lines(len(durations), func(i int) string { return fmt.Sprintf(format, 11+7*i*i, durations[i]) })
			require.Regexp(t, `pass --field .?time=`+name+`.? --field .?duration=time`, refusal(t, searchlog.Options{}, log))

			chosen := searchlog.Options{Fields: map[string]string{"time": name, "duration": "time"}, DurationUnit: "ms"}
			trace := importWith(t, chosen, log).Trace("requests")
			require.Len(t, trace, len(durations))
			for i, search := range trace {
				require.Equal(t, time.Duration(durations[i])*time.Millisecond, search.Duration)
			}
			importWith(t, searchlog.Options{Fields: map[string]string{"time": name}}, log)
		}
	}
}

func TestSecondTimeColumnIsNotTakenForDurations(t *testing.T) {
	for _, times := range [][]string{{"1", "2", "3"}, {"1793000002", "1793000001", "1793000003"}, {"10:00:02", "10:00:01", "10:00:03"}} {
		rows := lines(3, func(i int) string { return fmt.Sprintf("2027-01-02T10:00:00.%03dZ,ann,%s\n", 11+7*i*i, times[i]) })
		require.Len(t, importFiles(t, "timestamp,user,time\n"+rows).Trace("requests"), 3)
	}
}

func TestChoiceOfAWordThatNoLineHasIsAnError(t *testing.T) {
	line := func(at int, words string) string {
		return strings.Replace(access("ann", "/logs/_search", 200, at, 120), `"c" 0.120`, `"c" `+words, 1)
	}
	field := func(meaning, name string) searchlog.Options {
		return searchlog.Options{Fields: map[string]string{meaning: name}, DurationUnit: "s"}
	}
	labelled := line(0, "connect=0.001 total=0.120 ua=10.0.0.1:9200")
	for _, choice := range []string{"duration=longest-word", "duration=first-word", "node=first-word", "node=second-word"} {
		meaning, word, _ := strings.Cut(choice, "=")
		require.Contains(t, refusal(t, field(meaning, word), labelled), "--field "+choice+": no search has such a word")
	}
	require.Equal(t, 120*time.Millisecond, importWith(t, field("duration", "total"), labelled).Trace("requests")[0].Duration)

	paths := []string{writeFile(t, line(0, "rt=0.120")), writeFile(t, line(5000, "0.001 0.120"))}
	_, err := importer.ReadLogs(paths, importer.LogOptions{Options: field("duration", "longest-word")})
	require.NoError(t, err, "one of the files uses the choice")
}

func TestLoggersAreCountedOverAllFiles(t *testing.T) {
	for _, field := range []string{"logger", "name"} {
		first := records(3, `"level":30,"`+field+`":"search","took":120`)
		later := strings.ReplaceAll(records(2, `"level":30,"`+field+`":"db","took":7`), "T10", "T11")
		require.Contains(t, refusal(t, searchlog.Options{}, first, later), `"search" (3 records), "db" (2 records)`)
	}
}

func TestRefusalOfOneFilesUnitSaysThatTheFlagAppliesToAll(t *testing.T) {
	seconds := strings.ReplaceAll(records(3, `"took":0.377`), "T10", "T11")
	require.NotContains(t, refusal(t, searchlog.Options{}, seconds), "all files")
	require.Contains(t, refusal(t, searchlog.Options{}, records(3, `"took":377`), seconds), "applies to all files")
}

func TestJoinedRecordsAreRefusedUnlessTheyAreStrays(t *testing.T) {
	whole := func(n int) string {
		return lines(n, func(i int) string { return access("ann", "/logs/_search", 200, 100*i, 50) })
	}
	joined := strings.Replace(whole(2), "\n", "", 1)
	for _, log := range []string{joined, joined + joined + whole(197)} {
		require.Contains(t, refusal(t, searchlog.Options{}, log), "line 1 has several records")
	}

	writes := strings.ReplaceAll(whole(195), "_search", "_bulk")
	for _, log := range []string{joined + whole(3), joined + joined + whole(3) + writes} {
		require.Contains(t, importWarnings(importFiles(t, log)), "put each record on its own line")
	}
}

func TestLoggerThatIsSkippedWithoutADoubtIsStillNamed(t *testing.T) {
	log := records(2, `"logger":"access","path":"/a/_search","took_ms":900`) + records(3, `"logger":"auth","userId":"ann"`)
	require.Contains(t, strings.Join(readLog(t, log).Replay(nil, "").Read, " "), `left out: "auth" (3 records)`)
}

func TestChosenLoggerWithoutASearchIsAnError(t *testing.T) {
	for _, row := range []struct{ log, want string }{
		{records(2, `"logger":"search","took":9`) + records(1, `"logger":"db","took":9`), `The log has "search" (2 records), "db" (1 record).`},
		{records(2, `"name":"search","took":9`), "The log names no loggers."},
	} {
		o := importer.LogOptions{Loggers: []string{"serch", "search"}}
		_, err := importer.ReadLogs([]string{writeFile(t, row.log)}, o)
		require.ErrorContains(t, err, `--logger "serch": no record of this logger looks like a search. `+row.want)
	}
}

func TestEmptyLogIsNotBlamedOnTheChosenLogger(t *testing.T) {
	o := importer.LogOptions{Loggers: []string{"search"}}
	_, err := importer.ReadLogs([]string{writeFile(t, "time,logger,took\n")}, o)
	require.ErrorContains(t, err, "has no searches")
}

func TestClearLogsAreNotRefused(t *testing.T) {
	const path = `"uri":"/a/_search","took_ms":9`
	others := records(2, `"logger":"auth","userId":"ann"`) + records(1, `"logger":"boot"`)
	for _, row := range []struct {
		name, log string
		searches  int
	}{
		{"nginx", access("ann", "/logs/_search", 200, 1, 50), 1},
		{"nginx's JSON beside other loggers", records(2, `"path":"/a/_search","request_time":0.009`) + others, 2},
		{"a slow log of slow searches", slow("n1", 0, 9000, 0), 1},
		{"a slow log beside other loggers", slow("n1", 0, 9, 0) + others, 1},
		{"a slow log after bare times", records(2, `"level":"INFO"`) + slow("n1", 0, 9, 0), 1},
		{"a proxy's loggers with paths", records(1, `"logger":"log0",`+path) + records(1, `"logger":"log1",`+path) + records(1, `"logger":"tls"`), 2},
		{"one logger in two regions", records(1, `"logger":"a","region":"eu","took":9`) + records(1, `"logger":"a","region":"us","took":9`), 2},
		{"a logger of system indices", records(2, `"logger":"a","took":9`) + records(2, `"logger":"b","index":".kibana","took":9`), 2},
		{"only a level and a msg", records(1, `"level":30,"msg":"a","took":9`) + records(1, `"level":40,"msg":"b","took":9`), 2},
		{"a level and one name", records(2, `"level":30,"name":"shop","took":9`), 2},
		{"one record without the name", records(2, `"level":30,"name":"shop","took":9`) + records(1, `"level":30,"took":9`), 3},
		{"names without a level", records(1, `"name":"a","took":9`) + records(1, `"name":"b","took":9`), 2},
		{"names beside paths", records(1, `"level":30,"name":"a",`+path) + records(1, `"level":30,"name":"b",`+path), 2},
		{"one blank duration", records(2, `"user":"ann","took":9`) + records(1, `"user":"ann"`), 3},
		{"blank durations with an index", records(2, `"index":"a","took":9`) + records(2, `"index":"a"`), 4},
		{"no durations at all", records(3, `"user":"ann"`), 3},
		{"two fields that name their units", records(1, `"took_ms":120`) + records(2, `"duration_us":9000`), 3},
		{"a timestamp named like a duration", records(2, `"requestTime":1793000000,"elapsedMs":9`), 2},
		{"took of 2600", records(2, `"took":2600`), 2},
		{"took of 0 or 1", records(2, `"took":0`) + records(1, `"took":1`), 3},
		{"took with decimals", records(2, `"took":119.8207`), 2},
		{"a large took_ms", records(2, `"took_ms":21449`), 2},
		{"a small took_ms", records(2, `"took_ms":0.12`), 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Len(t, importFiles(t, row.log).Trace("requests"), row.searches)
		})
	}
}
