package searchlog_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// series returns a header and ten steps of time, each with the same rows.
func series(header string, step time.Duration, rows ...string) string {
	text := header
	for i := range 10 {
		for _, row := range rows {
			text += "\n" + fmt.Sprintf(row, time.Unix(1789372800, 0).UTC().Add(time.Duration(i)*step).Format(time.RFC3339))
		}
	}
	return text
}

func TestFilesThatAreNoLogsAreNamed(t *testing.T) {
	const nginx = `192.0.2.7 - ann [14/Sep/2026:08:00:00 +0000] "POST %s HTTP/1.1" 200 512 "-" "client" 0.900`
	const query = `{"timestamp": 1789372800001, "indices": ["logs"], "measurements": {"latency": {"number": 900}}}`
	for text, want := range map[string]string{
		series("Time,node,Search rate,Latency", time.Minute, "%s,a,200,80 ms", "%s,b,100,70 ms"): "metrics",
		series("Timestamp,SearchRate,SearchLatency", time.Second, "%s,200,80.5"):                 "metrics",
		series("time,latency", 5*time.Minute, "%s,80ms"):                                         "metrics",
		series("", time.Minute, `{"time": "%s", "user": "ann", "avg_ms": 80}`):                   "metrics",

		`{"status": "success", "data": {"resultType": "matrix", "result": []}}`: "metrics",
		`{"MetricDataResults": [{"Timestamps": ["2026-09-14T08:00:00Z"]}]}`:     "metrics",
		"# TYPE searches_total counter":                                         "metrics",

		`{"tasks": [{"node": "a", "id": 1, "start_time_in_millis": 1789372800001}]}`:     "_tasks",
		`{"nodes": {"a": {"tasks": {"a:1": {"start_time_in_millis": 1789372800001}}}}}`:  "_tasks",
		`{"live_queries": [], "finished_queries": [` + query + `]}`:                      "live_queries",
		"{\n\"finished_queries\": [" + query + "]}":                                      "live_queries",
		`{"@timestamp": "2026-09-14T08:00:00Z", "audit_category": "FAILED_LOGIN"}`:       "enable the category GRANTED_PRIVILEGES",
		`{"@timestamp": "2026-09-14T08:00:00Z", "audit_category": "MISSING_PRIVILEGES"}`: "enable the category GRANTED_PRIVILEGES",

		fmt.Sprintf(nginx, "/_plugins/_ppl"):                         "SQL and PPL",
		fmt.Sprintf(nginx, "/os/_opendistro/_sql?format=csv"):        "SQL and PPL",
		fmt.Sprintf(nginx, "/_plugins/_asynchronous_search?index=a"): "asynchronous",
		fmt.Sprintf(nginx, "/_plugins/_sql/_explain"):                "log entries that are not searches",
		fmt.Sprintf(nginx, "/dash/internal/search/opensearch"):       "Dashboards",
	} {
		log := read(t, text, searchlog.Options{})
		require.Empty(t, log.Searches, text)
		require.Contains(t, fmt.Sprint(log.Ignored), want, text)
	}
	_, err := parse(strings.NewReader("{\n"+`"top_queries": [{"source": """{"size":20}"""}]}`), searchlog.Options{})
	require.ErrorContains(t, err, "triple quotes")
}

func TestRegularSearchesAreNotMetrics(t *testing.T) {
	for _, text := range []string{
		series("time,user,duration", time.Minute, "%s,cron,80ms"),
		series("time,user,account,total_shards,duration", time.Minute, "%s,cron,a,3,80ms"),
		strings.ReplaceAll(series("time,user,hit_count,duration", time.Second, "%s,load,3,80ms"), "Z,", ".250Z,"),
		series("time,duration", time.Second, "%s,80ms"),
		series("", time.Minute, `{"tasks": [1], "time": "%s", "user": "cron"}`),
	} {
		require.Len(t, read(t, text, searchlog.Options{}).Searches, 10, text)
	}
	require.Len(t, read(t, series("time,duration", time.Minute, "%s,80ms"), searchlog.Options{KeepTimes: true}).Searches, 10)
}
