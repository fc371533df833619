package world_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/result"
)

const rollingRestart = "{at: 2s, crash: m1, for: 3s}, {at: 12s, crash: m2, for: 3s}, {at: 22s, crash: m3, for: 3s}"

// loadDuring returns a scenario in which the load "web", with the given further keys, runs during the steps.
func loadDuring(detection, keys, steps string) string {
	return fmt.Sprintf(`cluster: {nodes: 3, failure_detection: %s, indices: {logs: {shards: 3, replicas: 1}}}
load:
  web: {rate: 20/s, for: 30s, %s}
steps: [%s]`, detection, keys, steps)
}

func retryNotes(r *result.Result) (notes []result.Warning) {
	for _, note := range r.Notes {
		if strings.Contains(note.Message, "that got no response") {
			notes = append(notes, note)
		}
	}
	return notes
}

func TestAdviceOnRetriesCuresARollingRestart(t *testing.T) {
	testenv.Slow(t)
	advised := regexp.MustCompile(`set retry\.statuses to (\[.*\])\.|add (retry: \{.*\})\.`)
	for _, row := range []struct{ keys, want string }{
		{"via: balancer, retry: {attempts: 3}", "[0, 429, 500, 503]"},
		{"via: all, retry: {attempts: 3, statuses: [503, 502]}", "[0, 500, 502, 503]"},
		{"via: balancer", "retry: {attempts: 3, statuses: [0, 500, 503]}"},
	} {
		for _, detection := range []string{"fast", "opensearch"} {
			t.Run(row.keys+", "+detection, func(t *testing.T) {
				before := passesWithSeeds(t, loadDuring(detection, row.keys, rollingRestart))
				require.Empty(t, before.Warnings)
				notes := retryNotes(before)
				require.Len(t, notes, 1)
				require.Equal(t, 3, notes[0].Line)
				lost := before.Loads["web"].ErrorCauses.NoResponse
				require.Contains(t, notes[0].Message, fmt.Sprintf(`load "web" did not retry %d searches`, lost))

				advice := advised.FindStringSubmatch(notes[0].Message)
				require.NotNil(t, advice, notes[0].Message)
				statuses, retry := advice[1], advice[2]
				require.Equal(t, row.want, statuses+retry)
				if statuses != "" {
					retry = "retry: {attempts: 3, statuses: " + statuses + "}"
				}
				via, _, _ := strings.Cut(row.keys, ",")
				after := passesWithSeeds(t, loadDuring(detection, via+", "+retry, rollingRestart)+"\nexpect: [load.web.failed == 0]")
				require.Empty(t, retryNotes(after))
			})
		}
	}
}

// While the only copy of a shard is down, the other nodes respond with 500.
func TestAdviceOnRetriesCuresTheRestartOfAnOnlyCopy(t *testing.T) {
	testenv.Slow(t)
	const file = `cluster: {nodes: 3, indices: {logs: {shards: 1}}}
load:
  web: {rate: 20/s, for: 10s, via: balancer, retry: {attempts: 3, wait: 2s, statuses: %s}}
steps: [{at: 2s, crash: m1, for: 1s}]
expect: [%s]`
	passesWithSeeds(t, fmt.Sprintf(file, "[0, 503]", "load.web.failed > 0"))

	notes := retryNotes(run(t, fmt.Sprintf(file, "[429]", "load.web.failed > 0")))
	require.Len(t, notes, 1)
	advice := regexp.MustCompile(`set retry\.statuses to (\[.*\])\.`).FindStringSubmatch(notes[0].Message)
	require.NotNil(t, advice, notes[0].Message)
	passesWithSeeds(t, fmt.Sprintf(file, advice[1], "load.web.failed == 0"))
}

func TestNoNoteOnRetries(t *testing.T) {
	const crash = "{at: 2s, crash: m2, for: 3s}"
	for _, row := range []struct {
		name, keys, steps string
		losesSearches     bool
	}{
		{"no fault", "via: balancer, retry: {attempts: 3}", "", false},
		{"a pause", "via: balancer, retry: {attempts: 3}", "{at: 2s, pause: m2, for: 3s}", false},
		{"a plain load", "via: all", crash, true},
		{"status 0 is listed", "via: [m2], retry: {attempts: 2, statuses: [0]}", crash, true},
		{"avoid implies status 0", "via: [m2], retry: {attempts: 2, avoid: 1s}", crash, true},
		{"timeout implies status 0", "via: [m2], retry: {attempts: 2, timeout: 1s}", crash, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, loadDuring("fast", row.keys, row.steps))
			require.Equal(t, row.losesSearches, r.Loads["web"].ErrorCauses.NoResponse > 0)
			require.Empty(t, retryNotes(r))
		})
	}
}
