package size_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Every client that gets a 429 gives up before its retry. No search ends as throttled, so only the count of backoffs
// shows that a limit has throttled anything.
func TestLimitIsFoundIfClientsGiveUpDuringTheirBackoff(t *testing.T) {
	path := writeFile(t, `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 2}}
load:
  app: {group: g, rate: 30/s, for: 10s, via: m1, takes: 150ms, cancel_after: 500ms, retry: {attempts: 3, wait: 1s}}`)

	s := answer(t, path, goal("g.gave_up < 2%")).Sizing
	require.Len(t, s.Recommended, 1)
	require.InDelta(t, 10, number(t, s.Recommended[0]), 1)
}

// A throttled search is not abandoned, so the limit 1 would meet the goal by throttling most searches.
func TestGoalOnGaveUpLimitsItsOwnGroupOnlyIfClientsBackOff(t *testing.T) {
	for _, row := range []struct {
		name, retry string
		isLimited   bool
	}{
		{"no retries", "", false},
		{"no backoff", "retry: {attempts: 3}", false},
		{"429 is not retried", "retry: {attempts: 3, wait: 1s, statuses: [503]}", false},
		{"the retried search ends too late", "retry: {attempts: 2, wait: 900ms}", true},
		{"growing backoffs", "retry: {attempts: 6, wait: 100ms, factor: 3}", true},
		{"long backoffs", "retry: {attempts: 3, wait: 1s}", true},
		{"long backoffs with jitter", "retry: {attempts: 9, wait: 2s, jitter: full}", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			path := writeFile(t, `
groups: {g: {}, other: {}}
load:
  batch: {group: other, via: m1, rate: 1/s, for: 5s, takes: 150ms}
  app:
    group: g
    via: m1
    rate: 30/s
    for: 5s
    takes: 150ms
    cancel_after: 1s
    `+row.retry)

			s := answer(t, path, withRuns(2, goal("g.gave_up < 2%"))).Sizing
			if row.isLimited {
				require.Equal(t, []string{limitOf("g")}, s.Set)
				require.Greater(t, number(t, s.Recommended[0]), 3)
			} else {
				require.Regexp(t, "^Without a limit", s.Answer[0])
			}
		})
	}
}

func TestPatientClientsGetALimitThatIsHighEnough(t *testing.T) {
	path := writeFile(t, `
cluster: {managers: 1, data: 1, workers: 60}
groups: {web: {node_limit: 3}, jobs: {}}
load:
  site: {group: web, via: d1, burst: 9, takes: 200ms, cancel_after: 500ms, retry: {attempts: 5, wait: 1s}}
  batch: {group: jobs, via: d1, burst: 4, takes: 1s}
`)
	for _, row := range []struct {
		name, want string
		options    size.Options
	}{
		{"any limit", "9", question("web.gave_up < 1%")},
		{"listed limits", "10", question("web.gave_up < 1%", limitOf("web")+"=5,10,20")},
		{"served", "9", question("web.served > 99%")},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := answer(t, path, row.options).Sizing
			require.Equal(t, []string{limitOf("web")}, s.Set)
			require.Equal(t, []string{row.want}, s.Recommended)
		})
	}
}

func TestGoalOnGaveUpIsNotMetByThrottlingMostOfItsSearches(t *testing.T) {
	const refusal = `^No limit can be recommended: .* are throttled before their clients could give up`
	const overloaded = `
cluster: {managers: 1, data: 1, workers: 3, indices: {logs: {shards: 1}}}
groups: {g: {}}
load:
  app: {group: g, via: d1, burst: 10, takes: 400ms, cancel_after: 500ms}
`
	const onePatientClient = "  job: {group: g, via: d1, burst: 1, from: 5s, takes: 1ms, cancel_after: 1s, retry: {attempts: 3, wait: 1s}}"
	for _, row := range []struct {
		name, more, want string
		options          size.Options
	}{
		{"only such a limit meets the goal", "", refusal, question("g.gave_up < 1%")},
		{"few clients are patient", onePatientClient, refusal, question("g.gave_up < 1%", "cluster.workers=20")},
		{"the user allows it", "", "^Start with node_limit 3 ", question("g.gave_up < 1%, g.throttled < 80%")},
		{"a goal on the group allows it", "", "^Start with node_limit 3 ", question("app.gave_up < 1%, g.throttled < 80%")},
		{"a goal on the load allows it", "", "^Start with node_limit 3 ", question("g.gave_up < 1%, app.throttled < 80%")},
		{"a goal on another load does not", onePatientClient, refusal, question("app.gave_up < 1%, job.throttled < 80%")},
		{"short backoffs", "", refusal, question("g.gave_up < 1%", "cluster.workers=20", "load.app.retry={attempts: 3, wait: 10ms}")},
		{"one limit throttles less", "", "^Start with node_limit 3 ", question("g.gave_up < 1%", "load.app.burst=5")},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Regexp(t, row.want, answer(t, writeFile(t, overloaded+row.more), row.options).Sizing.Answer[0])
		})
	}
}

// No search ends as throttled here, so only the abandoned share can show the noise.
func TestGoalOnGaveUpHasAMarginForChance(t *testing.T) {
	path := writeFile(t, `
groups: {g: {}}
load:
  app: {group: g, via: d1, rate: 30/s, for: 5s, takes: {mean: 100ms}, cancel_after: 2s, retry: {attempts: 3, wait: 3s}}`)
	o := size.Options{Set: []string{limitOf("g") + "=5"}, Seed: 1, Runs: 10}
	total := result.Together(answer(t, path, o).Sizing.Lines[0].Loads["app"])
	require.Zero(t, total.Refused)

	o.Goals = []string{fmt.Sprintf("app.gave_up < %.3f%%", 101*total.Share(total.GaveUp))}
	require.Regexp(t, "^No limit tried reliably leaves", answer(t, path, o).Sizing.Answer[0])
}

func TestAllClearNamesALimitThatStillThrottlesTheGoalsGroup(t *testing.T) {
	path := writeFile(t, `
groups: {web: {node_limit: 1}, jobs: {}}
load:
  site: {group: web, via: d1, burst: 5, takes: 100ms, cancel_after: 8s}
  batch: {group: jobs, via: d1, burst: 2, takes: 100ms}`)
	const want = `^Without a limit on group "jobs", but with the file's limit on group "web", the cluster leaves`
	require.Regexp(t, want, answer(t, path, goal("site.gave_up < 1%")).Sizing.Answer[0])
}
