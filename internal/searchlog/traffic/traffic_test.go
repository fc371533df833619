package traffic_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/internal/searchlog/traffic"
)

func readWith(log string, o searchlog.Options) (*traffic.Traffic, error) {
	open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(log)), nil }
	return traffic.Read([]traffic.Source{{Path: "log", Open: open}}, o)
}

func read(t *testing.T, log string) *traffic.Traffic {
	t.Helper()
	found, err := readWith(log, searchlog.Options{})
	require.NoError(t, err)
	return found
}

// startOf returns when the search with this number begins.
func startOf(i int) time.Time { return time.UnixMilli(1_773_738_000_013 + 1127*int64(i)).UTC() }

func iso(at time.Time) string { return at.Format("2006-01-02T15:04:05.000Z") }

// lines returns n lines, which line makes from the starts of n searches.
func lines(n int, line func(start time.Time) string) string {
	var log strings.Builder
	for i := range n {
		log.WriteString(line(startOf(i)) + "\n")
	}
	return log.String()
}

func appLine(start time.Time) string {
	return fmt.Sprintf(`{"start_time":%q,"logger":"search","index":"logs","duration_ms":310}`, iso(start))
}

func csvRow(start time.Time) string { return iso(start) + ",logs,310,shoes" }

// nginxLine returns a function that writes a line of nginx, with a prefix, a status and an upstream.
func nginxLine(prefix string, status int, upstream string) func(time.Time) string {
	return func(start time.Time) string {
		return fmt.Sprintf(`%s192.0.2.1 - ann [%s] "GET /logs/_search HTTP/1.1" %d 5 "-" "curl" rt=0.310 msec=%.3f ua=%q`,
			prefix, start.Format("02/Jan/2006:15:04:05 -0700"), status, float64(start.UnixMilli()+310)/1000, upstream)
	}
}

func TestOnlyLinesThatMayBeSearchesCountAsLost(t *testing.T) {
	const node, suppressed = "192.0.2.5:9200", "Mar 17 09:00:05 gw systemd-journald[311]: Suppressed 7 messages from "
	app, table := lines(8, appLine), "start_time,index,duration_ms,query\n"+lines(8, csvRow)
	nginx, java := lines(8, nginxLine("Mar 17 09:00:00 gw nginx[902]: ", 200, node)), strings.ReplaceAll(app, `{"start`, `gw java[7]: {"start`)
	for _, row := range []struct {
		name, log, odd string
		lost           int
	}{
		{"a cut search", app, `{"start_time":"2026-03-17T09:00:05.000Z","logger":"search","query":"a lo`, 1},
		{"a record that is cut before its logger", app, `{"start_time":"2026-03-17T09:00:05.000Z","query":"a lo`, 1},
		{"a cut search of a second logger", app, `{"start_time":"2026-03-17T09:00:05.000Z","logger":"suggest","index":"logs","q":"a lo`, 1},
		{"a cut line of another logger", app, `{"start_time":"2026-03-17T09:00:05.000Z","logger":"db","duration_ms":3,"sql":"sel`, 0},
		{"a cut write", app, `{"start_time":"2026-03-17T09:00:05.000Z","path":"/logs/_bulk","body":"a lo`, 0},
		{"a search in another format", app, `start_time=2026-03-17T09:00:05.000Z index=logs duration_ms=310`, 1},
		{"a search with a level", app, `2026-03-17T09:00:05.000Z [info] search index=logs duration_ms=310`, 1},
		{"a pretty-printed search", app, "{\n  \"index\": \"logs\",\n  \"duration_ms\": 310\n}", 1},
		{"a request in another format", nginx, `2026-03-17T09:00:05.000Z 192.0.2.1 ann GET /logs/_search 200 0.310`, 1},
		{"a health check with the searches' duration field", app, `healthcheck ok duration_ms=1`, 0},
		{"a message about a search", app, `search done duration_ms=310`, 1},
		{"the end of a cut record", app, `oes","duration_ms":310}`, 1},
		{"other timed work", app, `cache warmed, elapsed=310`, 0},
		{"a search without a time", app, `{"logger":"search","index":"logs","duration_ms":310}`, 1},
		{"a stack trace", app, "Traceback (most recent call last):\n  File \"a.py\", line 7\n    search(index=\"logs\")\nValueError: GET /logs/_search", 0},
		{"an unquoted comma", table, "2026-03-17T09:00:05.000Z,logs,310,red, blue", 1},
		{"an invalid duration", table, "2026-03-17T09:00:05.000Z,logs,slow,red", 1},
		{"a subtotal", table, "Total,,2480,", 0},
		{"a cut request", nginx, `192.0.2.1 - ann [17/Mar/2026:09:00:05 +0000] "GET /logs/_search?q=a+lo`, 1},
		{"a cut request that is no search", nginx, `192.0.2.1 - ann [17/Mar/2026:09:00:05 +0000] "GET /page?q=a+lo`, 0},
		{"nginx's error log", nginx, `2026/03/17 09:00:05 [debug] 7#7: *1 closed, request: "GET /logs/_search HTTP/1.1"`, 0},
		{"the journal's rate limit", nginx, suppressed + "nginx.service", 7},
		{"the rate limit of a container", nginx, suppressed + "/system.slice/docker.service", 7},
		{"another unit's rate limit", nginx, suppressed + "postfix.service", 0},
		{"a unit that may run the program", java, suppressed + "shop.service", 7},
		{"a unit that runs another program", java, "gw postfix[8]: connect\n" + suppressed + "postfix.service", 0},
		{"rsyslog's rate limit", nginx, "Mar 17 09:00:05 gw rsyslogd[5]: imjournal: 7 messages lost due to rate-limiting", 7},
	} {
		t.Run(row.name, func(t *testing.T) {
			middle := strings.Index(row.log[len(row.log)/2:], "\n") + len(row.log)/2 + 1
			found := read(t, row.log[:middle]+row.odd+"\n"+row.log[middle:])
			require.Equal(t, []int{8, row.lost}, []int{found.Len(), found.Defects.Lost})
		})
	}
}

func TestTornEndsStackTracesAndAFewCutLinesAreNoDefect(t *testing.T) {
	cut := appLine(startOf(0))[:60]
	require.Zero(t, read(t, `"logs","duration_ms":310}`+"\n"+lines(8, appLine)+cut).Defects.Lost)
	require.Zero(t, read(t, lines(4, appLine)+"Traceback (most recent call last):\n  run()\nKeyError: 'a'\n").Defects)
	require.Zero(t, read(t, strings.Replace(lines(200, appLine), "\n", "\n"+cut+"\n", 2)).Defects)
	require.Equal(t, 3, read(t, strings.Replace(lines(200, appLine), "\n", "\n"+cut+"\n", 3)).Defects.Lost)
}

func TestSearchesThatLackTheirDurationCountAsLost(t *testing.T) {
	const header = "start_time,index,duration_ms,status\n"
	row := func(rest string) func(time.Time) string {
		return func(start time.Time) string { return iso(start) + ",logs," + rest }
	}
	nginx := nginxLine("", 200, "192.0.2.5:9200")
	// endingIn returns a line of nginx that has another end from its user agent on.
	endingIn := func(end string) func(time.Time) string {
		return func(start time.Time) string {
			before, _, _ := strings.Cut(nginx(start), `curl"`)
			return before + end
		}
	}
	for _, test := range []struct {
		name, header string
		whole, odd   func(time.Time) string
		odds, lost   int
	}{
		{"cut in a quote", "", nginx, endingIn(""), 4, 4},
		{"cut after a quote", "", nginx, endingIn(`curl"`), 4, 4},
		{"a torn last line", "", nginx, endingIn(""), 1, 0},
		{"answered by nginx", "", endingIn(`c" upstream_response_time=0.310`), endingIn(`c" upstream_response_time=-`), 4, 0},
		{"a placeholder", header, row("310,200"), row("N/A,200"), 4, 4},
		{"throttled", header, row("310,200"), row(",429"), 4, 0},
		{"abandoned", header, row("310,200"), row(",499"), 4, 0},
		{"failed, by an ambiguous name", "start_time,index,duration_ms,proxy_status\n", row("310,200"), row(",500"), 4, 0},
		{"no durations at all", header, row(",200"), row(",200"), 4, 0},
		{"a trace", "time,index,duration\n", row("310ms"), row(""), 4, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			log := test.header + lines(20, test.whole)
			for i := range test.odds {
				log += test.odd(startOf(20+i)) + "\n"
			}
			require.Equal(t, test.lost, read(t, log).Defects.Lost)
		})
	}
}

func TestQuotedLineIsMaskedBeforeItIsShortened(t *testing.T) {
	secret := "hush" + strings.Repeat("a", 80)
	for _, line := range []string{
		"connecting to https://admin:" + secret + "@search.example.com:9200",
		`{"u":"https://admin:` + secret + "@os/logs/_search",
		`{"u":"https:\/\/admin:hush@os\/logs\/_search?k=hush","start_ti`,
	} {
		malformed := read(t, lines(4, appLine)+line+"\n").Malformed
		require.Len(t, malformed, 1)
		require.Contains(t, malformed[0], "https://xxxxx@")
		require.NotContains(t, malformed[0], "hush")
	}

	_, err := readWith("connecting to https://admin:"+secret+"@os\n", searchlog.Options{})
	require.ErrorContains(t, err, `starting with "connecting to https://xxxxx@os"`)
}

func TestStartMustAgreeWithTheOtherTime(t *testing.T) {
	const took = 310 * time.Millisecond
	// times returns the members of a record that was logged this long after the start of its search.
	times := func(start time.Time, delay time.Duration, members string, args ...any) string {
		return fmt.Sprintf(`{"timestamp":%q,"index":"logs",`+members+"}", append([]any{iso(start.Add(delay))}, args...)...)
	}
	for _, row := range []struct {
		name    string
		line    func(time.Time) string
		isDoubt bool
	}{
		{"a flush", func(s time.Time) string {
			return times(s.Truncate(5*time.Second), 6*time.Second, `"start_time":%q,"took_ms":310`, iso(s))
		}, false},
		{"another time zone", func(s time.Time) string {
			return times(s, 2*time.Hour, `"start_time":%q,"end_time":%q`, iso(s), iso(s.Add(took)))
		}, false},
		{"a paging offset", func(s time.Time) string { return times(s, 0, `"start":%d,"took_ms":310`, s.Second()%2*10) }, true},
		{"a time range", func(s time.Time) string {
			return times(s, 0, `"start_time":%q,"took_ms":310`, iso(s.Add(-time.Duration(1+s.Second()%3)*time.Hour)))
		}, true},
		{"a time range as the only duration", func(s time.Time) string {
			return times(s, 0, `"start_time":%q,"end_time":%q`, iso(s.Add(-15*time.Minute)), iso(s))
		}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			found, err := readWith(lines(8, row.line), searchlog.Options{})
			_, isDoubt := errors.AsType[searchlog.Doubt](err)
			require.Equal(t, row.isDoubt, isDoubt, err)
			if isDoubt {
				require.ErrorContains(t, err, "pass --field time=timestamp")
				found, err = readWith(lines(8, row.line), searchlog.Options{Fields: map[string]string{"time": "timestamp"}})
			}
			require.NoError(t, err)
			for i, s := range found.Searches {
				require.Equal(t, time.Duration(startOf(i).UnixNano()), s.Start)
				require.LessOrEqual(t, s.Duration, took)
			}
		})
	}
}

func TestMessagesUnderEventAreReadLikeThoseUnderMsg(t *testing.T) {
	searches := strings.ReplaceAll(lines(4, appLine), `"logger":"search"`, `"event":"search_done"`)
	log := searches + strings.ReplaceAll(searches, "search_done", "index_refreshed")
	_, err := readWith(log, searchlog.Options{})
	require.ErrorContains(t, err, "--field logger=event --logger KIND")

	found, err := readWith(log, searchlog.Options{Fields: map[string]string{"logger": "event"}, Loggers: []string{"search"}})
	require.NoError(t, err)
	require.Equal(t, []int{4, 4}, []int{found.Len(), read(t, searches).Len()})
}

func TestRequestsThatReachNoClusterAndWritesAreNoSearches(t *testing.T) {
	const node = "192.0.2.5:9200"
	asJSON := func(upstream string) func(time.Time) string {
		return func(s time.Time) string {
			return fmt.Sprintf(`{"time":%q,"request":"GET /logs/_search","status":200,"request_time":0.310,"upstream_addr":%q}`, iso(s), upstream)
		}
	}
	withMethod := func(method string) string {
		return strings.ReplaceAll(lines(2, csvRow), "shoes", method)
	}
	for _, row := range []struct {
		name, log string
		searches  int
	}{
		{"cache hits", lines(3, nginxLine("", 200, "-")) + lines(2, nginxLine("", 200, node)), 2},
		{"cache hits in JSON", lines(3, asJSON("")) + lines(2, asJSON(node)), 2},
		{"no line has an upstream", lines(3, nginxLine("", 200, "-")), 3},
		{"no upstream is up", lines(3, nginxLine("", 502, "-")) + lines(2, nginxLine("", 200, node)), 5},
		{"writes", "start_time,index,duration_ms,method\n" + withMethod("PUT") + withMethod("POST") + withMethod("PATCH"), 2},
	} {
		require.Equal(t, row.searches, read(t, row.log).Len(), row.name)
	}
}

func TestMergedRetriesAreNamedAsAnAssumption(t *testing.T) {
	const node = "192.0.2.5:9200"
	log := nginxLine("", 429, node)(startOf(0)) + "\n" + nginxLine("", 200, node)(startOf(1))
	require.Regexp(t, `is a retry.*\(1 of 2 requests\)`, strings.Join(read(t, log).Assumed, "\n"))
}
