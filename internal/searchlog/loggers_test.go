package searchlog_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// logged returns n JSON records of a logger, each with a time and the given members.
func logged(n int, logger, members string) string {
	return strings.Repeat(fmt.Sprintf(`{"time":"1s","logger":%q,%s}`+"\n", logger, members), n)
}

func TestRespelledFieldsDoNotMakeSearchesOfOtherRecords(t *testing.T) {
	const (
		slowLog  = "[2027-01-02T10:00:00,120][TRACE][c.s.r.slowlog] [n1] took[9ms], took_millis[9], indices[a], source[{}], id[]\n"
		auditLog = `{"time":"1s","audit_category":"GRANTED_PRIVILEGES","audit_request_privilege":"indices:data/read/search"}` + "\n"
		nginxLog = `{"time":"1s","path":"/a/_search","request_time":0.009}` + "\n"
	)
	auth := logged(3, "auth", `"userId":"ann"`)
	for _, row := range []struct{ name, searches, others string }{
		{"only a user", logged(1, "search", `"userId":"ben","took":9`), logged(50, "auth", `"userId":"ann"`)},
		{"only a duration", logged(3, "search", `"indexName":"a","tookMs":9`), logged(50, "db", `"elapsedMs":3`)},
		{"a user and a duration", logged(1, "search", `"userId":"ben","took":9`), logged(10, "db", `"userId":"ann","elapsedMs":3`)},
		{"far more timed work than searches", logged(11, "search", `"userId":"ben","took":9`), logged(400, "db", `"userId":"ann","elapsedMs":3`)},
		{"a user and an index", logged(1, "search", `"index":"a","took":9`), logged(3, "cache", `"userId":"ann","indexName":"a"`)},
		{"searches with a path", logged(1, "search", `"requestUri":"/a/_search"`), auth},
		{"searches with only an exact duration", logged(2, "search", `"took":9`), auth},
		{"searches with only an exact index", logged(2, "search", `"index":"a"`), auth},
		{"searches in camel case", logged(2, "search", `"userId":"ben","tookMs":9`), auth + logged(3, "db", `"elapsedMs":3`)},
		{"searches without a logger", `{"time":"1s","user":"ben","took":9}` + "\n", auth},
		{"durations in another unit", logged(2, "search", `"userId":"ben","indexName":"a","tookMs":9`), logged(3, "db", `"userId":"ann","elapsedUs":3`)},
		{"invalid durations", logged(2, "search", `"indexName":"a","tookMs":9`), logged(3, "db", `"userId":"ann","tookMs":-1`)},
		{"a respelled logger", logged(1, "search", `"userId":"ben","took":9`), `{"time":"1s","loggerName":"auth","userId":"ann"}` + "\n"},
		{"slow log", slowLog, `api-1 | {"timestamp":"2027-01-02T10:00:00.131Z","durationMs":135}` + "\n"},
		{"slow log and a search's path", slowLog, `{"timestamp":"2027-01-02T10:00:00.131Z","requestUri":"/a/_search"}` + "\n"},
		{"audit log", auditLog, logged(1, "app", `"user":"ann","indexName":"a","durationMs":3`)},
		{"nginx", nginxLog, auth},
	} {
		t.Run(row.name, func(t *testing.T) {
			want := read(t, row.searches, searchlog.Options{}).Searches
			for _, text := range []string{row.searches + row.others, row.others + row.searches} {
				log := read(t, text, searchlog.Options{})
				require.Equal(t, want, log.Searches, text)
				skipped := 0
				for _, n := range log.Ignored {
					skipped += n
				}
				require.Equal(t, strings.Count(row.others, "\n"), skipped, text)

				piped, err := parse(io.MultiReader(strings.NewReader(text)), searchlog.Options{})
				require.NoError(t, err)
				require.Equal(t, want, piped.Searches, text)
			}
		})
	}
}

func TestRespelledSearchesCountBesideOtherSearches(t *testing.T) {
	camel := logged(40, "shop", `"userId":"ann","tookMs":9`)
	exact := logged(1, "search", `"user_id":"ben","index":"a","took_ms":9`)
	for _, row := range []struct{ name, first, second string }{
		{"two services", exact, logged(2, "shop", `"userId":"ann","indexName":"b","tookMs":9`)},
		{"a logger changes its spelling", exact, logged(2, "search", `"userId":"ann","tookMs":9`)},
		{"a search without a duration", exact, logged(1, "search", `"userId":"ann"`)},
		{"a throttled search", exact, logged(1, "errors", `"userId":"ann","status":429`)},
		{"an exact user", exact, logged(1, "shop", `"user":"ann","tookMs":9`)},
		{"no logger", exact, `{"time":"1s","userId":"ann","tookMs":9}` + "\n"},
		{"two loggers in camel case", camel, logged(1, "reports", `"userId":"ben","tookMs":9`)},
		{"a stray duration", logged(1, "shop", `"tookMs":9`), logged(1, "boot", `"took":9`)},
		{"a stray duration without a unit", camel, logged(1, "boot", `"duration":900`)},
		{"stray durations with a user", camel, logged(2, "export", `"userId":"ben","duration":900`)},
		{"stray durations with an index", camel, logged(2, "reindex", `"indexName":"a","tookMs":900`)},
		{"a stray index beside searches without a user", logged(40, "shop", `"tookMs":9`), logged(1, "reindex", `"indexName":"a","tookMs":900`)},
		{"a stray path beside searches without a user", logged(40, "shop", `"tookMs":9`), logged(1, "probe", `"requestUri":"/a/_count"`)},
		{"searches of a system index", camel, logged(30, "dashboards", `"indexName":".kibana","tookMs":9`)},
		{"paths of a system index", camel, logged(30, "dashboards", `"requestUri":"/.kibana/_search"`)},
		{"nginx without a duration", `{"time":"1s","requestUri":"/a/_search","requestTime":0.009}` + "\n", logged(1, "nginx", `"requestUri":"/a/_search"`)},
	} {
		t.Run(row.name, func(t *testing.T) {
			for _, text := range []string{row.first + row.second, row.second + row.first} {
				require.Len(t, read(t, text, searchlog.Options{}).Searches, strings.Count(text, "\n"), text)
			}
		})
	}
}

func TestSkippedLoggersAreNamed(t *testing.T) {
	records := []string{
		logged(1, "search", `"userId":"ben","took":9`),
		logged(2, "db", `"elapsedMs":3`),
		logged(1, "auth", `"userId":"ann"`),
		logged(1, "shop", `"user":"ann","tookMs":9`),
	}
	for range 2 {
		log := read(t, strings.Join(records, ""), searchlog.Options{})
		require.Equal(t, map[string]int{"entries of other loggers": 3}, log.Ignored)
		counted, leftOut := log.Loggers.Describe()
		require.Equal(t, []string{`"search" (1 record)`, `"shop" (1 record)`}, counted)
		require.Equal(t, []string{`"db" (2 records)`, `"auth" (1 record)`}, leftOut)
		slices.Reverse(records)
	}
}

func TestChosenLoggersOverruleTheEvidence(t *testing.T) {
	text := logged(4, "shop", `"userId":"ann","tookMs":9`) + logged(1, "admin", `"userId":"ben","indexName":"a","tookMs":9`)
	require.True(t, read(t, text, searchlog.Options{}).Loggers.InDoubt())
	for loggers, want := range map[string]int{"shop": 4, "admin": 1, "shop,admin": 5} {
		log := read(t, text, searchlog.Options{Loggers: strings.Split(loggers, ",")})
		require.Len(t, log.Searches, want, loggers)
		require.False(t, log.Loggers.InDoubt(), loggers)
	}
}

func TestPathsLeaveNoDoubtAboutLoggers(t *testing.T) {
	const search = `"uri":"/a/_search","took":9`
	log := read(t, logged(2, "log0", search)+logged(2, "log1", search)+logged(1, "tls", `"msg":"renewed"`), searchlog.Options{})
	require.Len(t, log.Searches, 4)
	require.False(t, log.Loggers.InDoubt())
}

func TestOneRecordWithShardsKeepsTheOtherSearches(t *testing.T) {
	const served = `{"time":"1s","userId":"ann","indexName":"a","status":200,"tookMs":950,"nodeId":"n1","totalShards":3}` + "\n"
	timedOut := strings.Repeat(`{"time":"2s","userId":"ann","indexName":"a","status":504,"tookMs":9000}`+"\n", 3)
	for _, text := range []string{served + timedOut, timedOut + served} {
		log := read(t, text, searchlog.Options{})
		require.Len(t, log.Searches, 4, text)
		require.Empty(t, log.Ignored, text)
	}
}

func TestLoggerCountsAreBounded(t *testing.T) {
	var text strings.Builder
	for i := range 10_050 {
		text.WriteString(logged(1, fmt.Sprint("message ", i), `"user":"ann"`))
	}
	text.WriteString(logged(1, "search", `"took":9`))
	log := read(t, text.String(), searchlog.Options{Loggers: []string{"search"}})
	require.Len(t, log.Loggers, 10_002)
	require.Equal(t, searchlog.LoggerCount{LeftOut: 50}, log.Loggers["(further loggers)"])
	require.Equal(t, searchlog.LoggerCount{Searches: 1}, log.Loggers["search"])
}

func TestSkippedRequestToSQLKeepsItsReason(t *testing.T) {
	log := read(t, `{"time":"1s","requestUri":"/a/_search","requestTime":0.009}
{"time":"2s","requestUri":"/a/_search","status":429}
{"time":"3s","requestUri":"/_plugins/_sql"}
`, searchlog.Options{})
	require.Equal(t, map[string]int{searchlog.SQLRequests: 1}, log.Ignored)
}
