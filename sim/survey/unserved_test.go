package survey_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestUnservedSearchTakesAsLongAsASimilarOne(t *testing.T) {
	const served = `end,user,index,node,duration,status
1s,ann,logs,n1,1s,200
4s,bob,logs,n1,3s,200
5s,eve,shop,n1,2s,200
`
	for _, test := range []struct {
		name, line      string
		start, duration time.Duration // in milliseconds
	}{
		{"of its user", "60s,bob,logs,n1,2ms,503", 59998, 3000},
		{"of its index", "60s,bob,shop,n1,2ms,502", 59998, 2000},
		{"never shorter than logged", "60s,ann,logs,n1,9s,502", 51000, 9000},
		{"without a logged duration", "60s,ann,logs,-,-,503", 60000, 1000},
		{"without an upstream", "60s,ann,logs,backend,0ms,502", 60000, 1000},
		{"but not after a timeout", "60s,ann,logs,n1,5ms,504", 59995, 5},
		{"or if the client left", "60s,ann,logs,n1,5ms,499", 59995, 5},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := importFiles(t, served+test.line)
			row := f.Trace("requests")[3]
			require.Equal(t, test.start*time.Millisecond, row.At)
			require.Equal(t, test.duration*time.Millisecond, row.Duration)
			require.Equal(t, 1, f.Cluster.Data)
			require.Nil(t, f.Imported, "one such line is no reason for a warning")
		})
	}
}

func TestLogWithOnlyUnservedSearchesLacksDurations(t *testing.T) {
	f := importFiles(t, lines(3, func(i int) string { return access("ann", "/logs/_search", 503, 70*i, 1) }))
	require.True(t, f.Imported.DurationsAssumed)
}

func TestCaddyErrorEntryIsNoSecondSearch(t *testing.T) {
	f := importFiles(t, `{"ts":"5s","logger":"http.log.error.log0","duration":"1s","status":502}
{"ts":"5s","logger":"http.log.access.log0","duration":"1s","status":502}`)
	require.Len(t, f.Trace("requests"), 1)
}

func TestFewUnservedSearchesGetAWarningIfTheyDecideTheLimit(t *testing.T) {
	served := lines(200, func(i int) string { return access("ann", "/logs/_search", 200, 70*i, 250) })
	outage := func(interval int) string {
		return lines(20, func(i int) string { return access("ann", "/logs/_search", 502, 15_000+interval*i, 1) })
	}
	warnings := func(log string) string { return strings.Join(importFiles(t, log).Imported.Warnings, "\n") }
	require.NotContains(t, warnings(served+outage(70)), "502")
	require.Contains(t, warnings(served+outage(3)), "20 searches got a 502 or 503")
}
