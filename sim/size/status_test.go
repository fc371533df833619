package size_test

import (
	"fmt"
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
	require.Contains(t, plain.Answer[0], "the true limit is probably higher")
	for _, format := range []string{
		`"response_code":%d.0`, `"DownstreamStatus":%d`, `"http":{"response":{"status_code":%d}}`, `"lb_status":"%d"`,
	} {
		other := sizeLog(format)
		require.Equal(t, plain.Answer[:plain.Summary], other.Answer[:other.Summary], format)
		require.Equal(t, plain.Lines, other.Lines, format)
	}
}
