package searchlog_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

func TestKindsAnd429sInEachFormat(t *testing.T) {
	requests := []struct {
		method, path, query string
		status              int
		kind                searchlog.Kind
	}{
		{"GET", "/a/_search", "q=scroll=1", 200, searchlog.Plain},
		{"POST", "/a/_search", "size=9&scroll=1m", 200, searchlog.OpensScroll},
		{"POST", "/_search/scroll", "scroll=1m", 429, searchlog.ScrollPage},
		{"GET", "/_search/scroll/FGlu_Y2x1", "", 200, searchlog.ScrollPage},
		{"POST", "/a/_msearch/template", "", 429, searchlog.MultiSearch},
		{"DELETE", "/_search/scroll", "", 200, 0},
	}
	for _, layout := range []string{
		`192.0.2.1 - ann [17/Mar/2026:09:00:0%d +0000] "%s %s?%s HTTP/1.1" %d 5 "-" "curl" 0.000`,
		`{"time":"2026-03-17T09:00:0%dZ","method":"%s","path":"%s","request_query":"%s","status":%d,"request_time":0}`,
		`%d,%s,%s,%s,%d,0`,
	} {
		text := ""
		if layout[0] == '%' {
			text = "time,method,path,args,status_code,took\n"
		}
		for i, r := range requests {
			text += fmt.Sprintf(layout+"\n", i, r.method, r.path, r.query, r.status)
		}
		log := read(t, text, searchlog.Options{})
		require.Len(t, log.Searches, len(requests)-1, text)
		for i, s := range log.Searches {
			throttled := requests[i].status == 429
			require.Equal(t, []any{requests[i].kind, throttled, throttled}, []any{s.Kind, s.Status429, s.Duration == searchlog.Unknown}, "search %d of\n%s", i, text)
		}
	}
}

func TestAuditLogHasScrollPages(t *testing.T) {
	for _, category := range []string{"GRANTED_PRIVILEGES", "REQUEST_AUDIT"} {
		text := ""
		for i, action := range []string{"search", "scroll", "scroll/clear", "msearch", "search[phase/query/scroll]"} {
			text += fmt.Sprintf(`{"@timestamp":"2026-03-17T09:00:0%dZ","audit_category":%q,"audit_request_privilege":"indices:data/read/%s"}`+"\n", i, category, action)
		}
		s := read(t, text, searchlog.Options{}).Searches
		require.Len(t, s, 2)
		require.Equal(t, []searchlog.Kind{searchlog.Plain, searchlog.ScrollPage}, []searchlog.Kind{s[0].Kind, s[1].Kind})
	}
}

func TestSkippedShardsDoNotCount(t *testing.T) {
	for _, name := range []string{"slowlog.log", "slowlog.json"} {
		for skipped, want := range []uint16{3, 2, 1, 1} { // OpenSearch always searches one
			log := read(t, strings.ReplaceAll(sample(t, name), "skipped:0", fmt.Sprint("skipped:", skipped)), searchlog.Options{})
			require.Equal(t, want, log.Searches[0].Shards, name)
			require.Equal(t, 3, log.Shards["orders"], name)
		}
	}
}

func TestTruncatedExport(t *testing.T) {
	hits := `[{"_source":` + strings.ReplaceAll(strings.TrimSpace(sample(t, "audit.jsonl")), "\n", `},{"_source":`) + "}]"
	n := strings.Count(hits, "_source")
	for total, want := range map[string]bool{
		fmt.Sprint(n): false, "500": true, `{"value":500,"relation":"eq"}`: true,
		fmt.Sprintf(`{"value":%d,"relation":"eq"}`, n): false, fmt.Sprintf(`{"value":%d,"relation":"gte"}`, n): true,
	} {
		export := read(t, `{"hits":{"total":`+total+`,"hits":`+hits+"}}", searchlog.Options{}).Export
		require.Equal(t, []any{n, want}, []any{export.Hits, export.Truncated()}, total)
	}
}

func TestTheLastUpstreamServedTheSearch(t *testing.T) {
	const line = `192.0.2.1 - ann [17/Mar/2026:09:00:00 +0000] "GET /a/_search HTTP/1.1" 200 5 "-" "curl" `
	for _, text := range []string{
		line + `0.400 10.0.0.1:9200, 10.0.0.2:9200 0.001, 0.399`,
		line + `10.0.0.3:9200, 10.0.0.1:9200 : 10.0.0.2:9200 0.001, 0.002 : 0.400`,
		line + `rt=0.400, ua="10.0.0.1:9200, 10.0.0.2:9200"`,
		`{"time":1,"request":"GET /a/_search","upstream_response_time":"0.001, 0.400","upstream_addr":"10.0.0.1:9200, 10.0.0.2:9200"}`,
	} {
		s := read(t, text, searchlog.Options{}).Searches[0]
		require.Equal(t, []any{"10.0.0.2:9200", 400 * ms}, []any{s.Node, s.Duration}, text)
	}
}

func TestIngressLogsTheEnd(t *testing.T) {
	for _, times := range []string{`"request_time":0.4,"duration":0.4`, `"duration":0.4,"request_time":0.4`} {
		log := read(t, `{"time":"1s","path":"/a/_search",`+times+"}", searchlog.Options{})
		require.Equal(t, []any{searchlog.Nginx, 600 * ms}, []any{log.Format, log.Searches[0].Start})
	}
	log := read(t, `{"time":"1s","path":"/a/_search","duration":0.4}`+"\n"+`{"time":"2s","path":"/a/_search","request_time":4e-1}`,
		searchlog.Options{DurationUnit: "s"})
	require.Equal(t, 600*ms, log.Searches[0].Start)
}

func TestQueryInsightsResponses(t *testing.T) {
	const group = `[{"timestamp":1773738000000,"measurements":{"latency":{"number":9000,"count":200,"aggregationType":"AVERAGE"}}}]`
	log := read(t, `{"ok":true,"response":{"top_queries":`+group+"}}", searchlog.Options{})
	require.Equal(t, []any{searchlog.Insights, 45 * ms}, []any{log.Format, log.Searches[0].Duration})

	log = read(t, `{"live_queries":`+group+"}", searchlog.Options{})
	require.Empty(t, log.Searches)
	require.Contains(t, fmt.Sprint(log.Ignored), "live queries")
}

func TestFieldsOfASearchAreNotTakenForAnExport(t *testing.T) {
	const search = `{"time":1,"took":5,"hits":{"total":{"value":10000,"relation":"gte"}}}`
	for _, text := range []string{
		search,
		`{"hits":{"total":1,"hits":[{"_source":` + search + `}]}}`,
		`{"events":[],"time":1,"user":"ann"}`,
		`{"results":["a","b"],"time":1,"took":5}`,
		`{"index":"a","results":[{"id":7}],"time":1}`,
		`{"timestamp":9,"top_queries":[{"timestamp":1,"took":5}]}`,
	} {
		log := read(t, text, searchlog.Options{})
		require.Len(t, log.Searches, 1, text)
		require.Equal(t, 1000*ms, log.Searches[0].Start, text)
		require.False(t, log.Export.Truncated(), text)
	}
}

func TestEveryObjectOfALineIsRead(t *testing.T) {
	log := read(t, `{"time":1,"took":5}{"time":2,"took":5} {"time":3,"took":5},`, searchlog.Options{})
	require.Len(t, log.Searches, 3)
}

func TestATypeColumnDoesNotHideAUsersSearches(t *testing.T) {
	log := read(t, "time,user,type\n1,ann,dashboard\n2,ann,console\n3,bob,audit\n", searchlog.Options{})
	require.Len(t, log.Searches, 3)
}

func TestOnePreciseTimeDoesNotHideWholeSeconds(t *testing.T) {
	text := "timestamp\n2026-03-17T08:59:58.415Z\n"
	for i := range 90 {
		text += fmt.Sprintf("2026-03-17T09:00:%02dZ\n", i/3)
	}
	log := read(t, text, searchlog.Options{})
	require.Equal(t, []any{1000 * ms, 415 * ms}, []any{log.Spread, log.Searches[0].Start % (1000 * ms)})
	require.Zero(t, read(t, strings.ReplaceAll(text, "0Z", "0.000Z")+strings.Repeat("2026-03-17T09:01:00.000Z\n", 200), searchlog.Options{}).Spread, "bursts")
}

func TestNginxVariablesCanBeChosenWithoutTheDollar(t *testing.T) {
	text := sample(t, "nginx.log")
	chosen := read(t, text, searchlog.Options{Fields: map[string]string{"user": "remote_user"}})
	require.Equal(t, read(t, text, searchlog.Options{}).Searches, chosen.Searches)
}

func TestRequestPathsUnderAnotherNameAreFoundAndCanBeMapped(t *testing.T) {
	for _, c := range []struct{ name, text, field, index string }{
		{"CSV", "time,Ziel\n1,/a/_search\n2,/a/_doc/1", "Ziel", "a"},
		{"request line", "time;r\n1;GET /a/_count HTTP/1.1\n2;DELETE /_search/scroll HTTP/1.1", "r", "a"},
		{"URL", "time,to\n1,https://host:9200/_search\n2,https://host:9200/_bulk", "to", ""},
		{"escaped JSON", `[{"time":1,"h":{"p":"\/a\/_search"}},{"time":2,"h":{"p":"\/_bulk"}}]`, "h.p", "a"},
		{"beside a request ID", "time,request,uri\n1,x1,/a/_search\n2,x2,/_bulk", "uri", "a"},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.field, read(t, c.text, searchlog.Options{}).UnmappedPaths)
			log := read(t, c.text, searchlog.Options{Fields: map[string]string{"path": c.field}})
			require.Empty(t, log.UnmappedPaths)
			require.Len(t, log.Searches, 1)
			require.Equal(t, c.index, log.Searches[0].Index)
		})
	}
	require.Empty(t, read(t, "time,referer,path\n1,/b/_search,/a/_search", searchlog.Options{}).UnmappedPaths)
}

func TestUnmappedPathsAreReportedOnlyIfMappingThemChangesTheSearches(t *testing.T) {
	manySearches := strings.Repeat("1,a,/a/_search\n", 3000)
	for _, c := range []struct {
		name, rows            string
		changes, onlySearches bool
	}{
		{name: "plain searches", rows: "1,a,/a/_search\n2,b,GET /b/_count?q=x HTTP/1.1\n3,,/_search"},
		{name: "many plain searches", rows: manySearches},
		{name: "a late write", rows: manySearches + "2,a,/a/_doc/1", changes: true},
		{name: "an early path of no API", rows: "1,a,/\n" + manySearches, changes: true},
		{name: "an index only in the path", rows: "1,a,/a/_search\n2,,/b/_search", changes: true, onlySearches: true},
		{name: "a multi-search", rows: "1,a,/a/_msearch", changes: true, onlySearches: true},
		{name: "a scroll", rows: manySearches + "2,a,/a/_search?scroll=1m", changes: true, onlySearches: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := "timestamp,index,Ziel\n" + c.rows
			log := read(t, text, searchlog.Options{})
			mapped := read(t, text, searchlog.Options{Fields: map[string]string{"path": "Ziel"}})
			require.Equal(t, c.changes, !reflect.DeepEqual(log.Searches, mapped.Searches))
			require.Equal(t, c.changes, log.UnmappedPaths != "")
			require.Equal(t, c.onlySearches, log.OnlySearchPaths)
		})
	}
}
