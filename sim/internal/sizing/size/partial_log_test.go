package size_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
)

// overlappingSearches returns a record for each of 200 searches. They start every 50 ms and take 100 to 299 ms, so
// the slowest need a limit of 6.
func overlappingSearches(record func(start time.Time, tookMS int) string) (records []string) {
	for i := range 200 {
		records = append(records, record(time.UnixMilli(1_773_738_000_000+50*int64(i)).UTC(), 100+i))
	}
	return records
}

func TestLogThatLacksSearchesGivesNoLimit(t *testing.T) {
	slowLog := overlappingSearches(func(start time.Time, took int) string {
		end := start.Add(time.Duration(took) * time.Millisecond).Format("2006-01-02T15:04:05,000")
		return fmt.Sprintf("[%s][WARN][c.s.r.slowlog] [n1] took[%dms], took_millis[%[2]d], indices[logs], source[{}], id[]", end, took)
	})
	topQueries := overlappingSearches(func(start time.Time, took int) string {
		return fmt.Sprintf(`{"timestamp":%d,"indices":["logs"],"node_id":"n1","measurements":{"latency":{"number":%d}}}`, start.UnixMilli(), took)
	})
	hits := overlappingSearches(func(start time.Time, took int) string {
		return fmt.Sprintf(`{"_source":{"start_time":%d,"index":"logs","node":"n1","took_ms":%d}}`, start.UnixMilli(), took)
	})
	requests := overlappingSearches(func(start time.Time, took int) string {
		return fmt.Sprintf(`{"start_time":%d,"path":"/logs/_search","node":"n1","took_ms":%d}`, start.UnixMilli(), took)
	})
	whole := strings.Join(requests, "\n")
	for _, row := range []struct{ kind, log, advice string }{
		{"threshold", strings.Join(slowLog, "\n"), "threshold.trace to 0ms"},
		{"top_n", `{"top_queries":[` + strings.Join(topQueries, ",") + "]}", "threshold.trace to 0ms"},
		{"truncated", `{"hits":{"total":{"value":900},"hits":[` + strings.Join(hits, ",") + "]}}", "export all pages"},
		{"multi_searches", strings.Replace(whole, "/_search", "/_msearch", 3), "threshold.trace to 0ms"},
		{"lost", strings.Replace(whole, "\n", "\n"+requests[0][:55]+"\n", 3), "correct the unreadable lines"},
	} {
		t.Run(row.kind, func(t *testing.T) {
			imported, replayed := importWith(t, row.log, nil), writeFile(t, row.log)
			const replay = "groups: {logs: {node_limit: 1}}\nload: {l: {trace: file.yaml, group: logs, via: d1}}"
			require.NoError(t, os.WriteFile(replayed+".yaml", []byte(replay), 0o600))
			for _, path := range []string{imported, replayed + ".yaml"} {
				for _, set := range [][]string{nil, {"groups.logs.node_limit=1,2"}} {
					r := answer(t, path, goal(fewThrottled, set...))
					s := r.Sizing
					require.Equal(t, check.Inconclusive, r.Verdict)
					require.Equal(t, []int{0, 0, 0, 0}, []int{len(s.Recommended), len(s.Requests), len(s.AtLeast), s.Best})
					require.Len(t, s.Lines, 1)
					require.NotRegexp(t, `node_limit \d`, strings.Join(s.Answer, " "))
					require.Contains(t, s.Answer[0], row.advice)
					require.Contains(t, s.Answer[0], fmt.Sprintf("remove the entry %q", row.kind))
				}
			}

			// Replacing the entry by one that needs no allowance has the effect of removing it.
			cleared := editFile(t, imported, "kind: "+row.kind, "kind: overlap")
			require.Equal(t, []string{"6"}, answer(t, cleared, goal(fewThrottled)).Sizing.Recommended)
		})
	}
}

func TestFewMultiSearchesAmongManySearchesStillGiveALimit(t *testing.T) {
	requests := overlappingSearches(func(start time.Time, took int) string {
		return fmt.Sprintf(`{"start_time":%d,"path":"/logs/_search","node":"n1","took_ms":%d}`, start.UnixMilli(), took)
	})
	log := strings.Replace(strings.Join(requests, "\n"), "/_search", "/_msearch", 2)
	s := answer(t, importWith(t, log, nil), goal(fewThrottled)).Sizing
	require.Equal(t, []string{"6"}, s.Recommended)
	require.Contains(t, s.Answer[0], "probably higher")
}
