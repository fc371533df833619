package size_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
)

// Ends that are read as starts hide a burst, and make too low a limit look safe. A refused log is imported again, as
// the error advises.
func TestLogOfEndsGivesTheTrueLimitOrIsRefused(t *testing.T) {
	row := func(at, took int) string { return fmt.Sprintf("%dms,%dms,ann,logs,n1\n", at, took) }
	endsOfBursts := func(bursts int, durations ...int) (rows string) {
		for i := range bursts {
			for _, took := range durations {
				rows += row(5000*i+took, took)
			}
		}
		return rows
	}
	dashboard := []int{60, 90, 130, 180, 250, 330, 430, 560, 700, 900, 1200, 1500}
	var worker, arrivals, quiet string
	random := rand.New(rand.NewPCG(1, 2))
	next := 0
	for range 300 {
		took := 1 + int(400*random.ExpFloat64())
		worker += row(next, took)
		arrivals += row(random.IntN(30_000), took)
		next += took + 2
	}
	for i := range 1200 {
		quiet += row(5000+100*i, 50)
	}
	for _, test := range []struct {
		name, header, rows, limit string
		refused                   bool
	}{
		{"nginx", "time,upstream_response_time", endsOfBursts(5, dashboard...), "12", false},
		{"unknown producer", "timestamp,duration", endsOfBursts(5, dashboard...), "12", true},
		{"named start", "start,duration", endsOfBursts(5, dashboard...), "3", false},
		{"one permit short", "timestamp,duration", endsOfBursts(30, 50, 400, 410, 420), "4", true},
		{"burst whose ends lie apart", "timestamp,duration", endsOfBursts(5, 10, 100, 1000), "3", true},
		{"rare burst", "timestamp,duration", endsOfBursts(1, dashboard...) + quiet, "1", true},
		{"single worker", "timestamp,duration", worker, "1", false},
		{"random arrivals", "timestamp,duration", arrivals, "", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			paths := []string{writeFile(t, test.header+",user,index,node\n"+test.rows)}
			var o importer.LogOptions
			requests, err := importer.ReadLogs(paths, o)
			if test.refused {
				require.ErrorContains(t, err, "--time-is end")
				o.TimeIs = "end"
				requests, err = importer.ReadLogs(paths, o)
			}
			require.NoError(t, err)
			if test.limit != "" {
				s := answer(t, writeImport(t, requests, nil), goal("logs.throttled < 1%")).Sizing
				require.Equal(t, []string{test.limit}, s.Recommended)
			}
		})
	}
}

// readLogs reads generated logs. The times of a CSV file are starts, which it confirms if they happen to look like ends.
func readLogs(paths []string, o importer.LogOptions) (*importer.Requests, error) {
	requests, err := importer.ReadLogs(paths, o)
	if err != nil && strings.Contains(err.Error(), "--time-is") {
		o.TimeIs = "start"
		return importer.ReadLogs(paths, o)
	}
	return requests, err
}
