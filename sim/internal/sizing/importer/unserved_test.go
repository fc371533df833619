package importer_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestUnservedSearchKeepsItsLoggedDuration(t *testing.T) {
	const served = "end,user,index,node,duration,status\n1s,ann,logs,n1,1s,200\n"
	const ms = time.Millisecond
	for _, test := range []struct {
		name, line      string
		start, duration time.Duration
		unserved        bool
	}{
		{"turned away", "60s,ann,logs,n1,2ms,503", 59998 * ms, 2 * ms, true},
		{"cut off", "60s,ann,logs,n1,9s,502", 51000 * ms, 9000 * ms, true},
		{"without a logged duration", "60s,ann,logs,-,-,503", 60000 * ms, ms / 2, true},
		{"without an upstream", "60s,ann,logs,backend,0ms,502", 60000 * ms, ms / 2, true},
		{"after a timeout", "60s,ann,logs,n1,5ms,504", 59995 * ms, 5 * ms, false},
		{"if the client left", "60s,ann,logs,n1,5ms,499", 59995 * ms, 5 * ms, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := importFiles(t, served+test.line)
			row := f.Trace("requests")[1]
			require.Equal(t, test.start, row.At)
			require.Equal(t, test.duration, row.Duration)
			require.Equal(t, test.unserved, row.Unserved)
			require.Equal(t, 1, f.Cluster.Data)
			if test.unserved {
				want := []scenario.Distortion{{Kind: scenario.LogUnserved, Count: 1}}
				require.Equal(t, &scenario.Imported{Distortions: want}, f.Imported)
			} else {
				require.Nil(t, f.Imported)
			}
		})
	}
}

func TestUnservedSearchesDoNotShortenAGuessedDuration(t *testing.T) {
	const served = "start,index,status\n1.1s,logs,200\n"
	f := importFiles(t, served+"2.3s,logs,502\n2.4s,logs,502\n")
	require.Equal(t, importFiles(t, served).Cluster.Indices, f.Cluster.Indices)
	require.True(t, f.Imported.DurationsAssumed)
	require.Equal(t, 1, entry(f, scenario.LogDurations).Count)
}

func TestUnservedSearchesAreNoObservedLatencies(t *testing.T) {
	outage := func(duration string) string {
		return lines(100, func(i int) string { return fmt.Sprintf("%dms,logs,%s,502\n", 20_000+3*i, duration) })
	}
	untimed := lines(100, func(i int) string { return fmt.Sprintf("%dms,logs,,200\n", 170*i) })
	for _, test := range []struct{ name, log string }{
		{"in a log without durations", untimed + outage("")},
		{"nothing served", outage("0ms")},
		{"nothing served, without durations", outage("")},
	} {
		t.Run(test.name, func(t *testing.T) {
			r, err := importer.ReadLogs([]string{writeFile(t, "start,index,duration,status\n"+test.log)}, importer.LogOptions{KeepNames: true})
			require.NoError(t, err)
			draft := r.Replay(nil, "trace.csv")
			require.NoError(t, draft.Verify())
			require.Empty(t, draft.File.Imported.Warnings)
		})
	}
}

func TestCaddyErrorEntryIsNoSecondSearch(t *testing.T) {
	f := importFiles(t, `{"ts":"5s","logger":"http.log.error.log0","duration":"1s","status":502}
{"ts":"5s","logger":"http.log.access.log0","duration":"1s","status":502}`)
	require.Len(t, f.Trace("requests"), 1)
}
