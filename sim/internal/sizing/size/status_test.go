package size_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
)

// A 429 that is taken for a served search lasts a moment, and makes too low a limit look safe.
func TestAnswerIsTheSameHoweverALogSpellsA429(t *testing.T) {
	sizeLog := func(statusFormat string) *result.Sizing {
		var log strings.Builder
		for i := range 200 {
			status, took := 200, 250
			if i%20 < 5 {
				status, took = 429, 2
			}
			fmt.Fprintf(&log, `{"time":"%dms","path":"/orders/_search","node":"n1","duration_ms":%d,`+statusFormat+"}\n",
				100*i, took, status)
		}
		return answer(t, importFiles(t, log.String()), goal("orders.throttled < 2%")).Sizing
	}
	plain := sizeLog(`"response_code":%d`)
	require.Contains(t, plain.Answer[0], "you really need is probably higher")
	for _, format := range []string{
		`"response_code":%d.0`, `"DownstreamStatus":%d`, `"http":{"response":{"status_code":%d}}`, `"lb_status":"%d"`,
	} {
		other := sizeLog(format)
		require.Equal(t, plain.Answer[:plain.Summary], other.Answer[:other.Summary], format)
		require.Equal(t, plain.Lines, other.Lines, format)
	}
}

// At its peak, the client has seven searches in flight, of which a proxy turns four away.
func TestSearchesThatAProxyTurnedAwayMakeALowerBound(t *testing.T) {
	for _, column := range []string{"status", "lb_status"} {
		log := "start,user,index,node,duration_ms," + column + "\n"
		for i := range 70 {
			status, took := 200, 650
			if i%7 >= 3 {
				status, took = 502+i%2, 1
			}
			log += fmt.Sprintf("%dms,ann,logs,n1,%d,%d\n", 100*i, took, status)
		}
		s := answer(t, importFiles(t, log), goal("logs.throttled < 2%")).Sizing
		require.Equal(t, []string{"3"}, s.Recommended, column)
		requireLowerBound(t, s)
		require.Contains(t, strings.Join(s.Brief, "\n"), "40 searches got a 502 or 503", column)
	}
}

// Three searches were in flight together for seconds. They count unless they got a 502 or 503,
// since an outage can make searches pile up.
func TestLowerBoundCountsLoggedDurations(t *testing.T) {
	const log = `start,user,path,node,duration,status
0s,ann,/logs/_search,d1,100ms,200
1s,ann,/_plugins/_sql,d1,100ms,200
5000ms,ann,/logs/_search,d1,9s,502
6110ms,ann,/logs/_search,d1,9s,502
7230ms,ann,/logs/_search,d1,9s,502
`
	timedOut := importFiles(t, strings.ReplaceAll(log, "502", "504"))
	require.Equal(t, []string{"3"}, answer(t, timedOut, goal("logs.throttled <= 0%")).Sizing.AtLeast, "imported with 504s")

	path := importFiles(t, log)
	unserved := answer(t, path, goal("logs.throttled <= 0%")).Sizing
	require.Equal(t, []string{"1"}, unserved.AtLeast, "imported with 502s")
	require.Contains(t, unserved.Answer[0], "probably higher", "the SQL request is a second reason")
	require.Contains(t, strings.Join(unserved.Answer, "\n"), "3 searches got a 502 or 503")

	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(log), 0o600))
	require.Equal(t, []string{"1"}, answer(t, path, goal("logs.throttled <= 0%")).Sizing.AtLeast, "as a load's trace")
}
