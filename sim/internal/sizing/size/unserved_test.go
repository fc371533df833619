package size_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

const statusHeader = "start,user,index,node,duration_ms,status\n"

// steadily returns n lines for [statusHeader], with times in milliseconds.
func steadily(n, from, every int, user, node string, took, status int) string {
	var log strings.Builder
	for i := range n {
		fmt.Fprintf(&log, "%dms,%s,logs,%s,%d,%d\n", from+i*every, user, node, took, status)
	}
	return log.String()
}

// requireLowerBound checks that the answer is marked as a lower bound, by a single warning about 502s and 503s.
func requireLowerBound(t *testing.T, s *result.Sizing) {
	t.Helper()
	text := strings.Join(s.Answer, "\n")
	require.Equal(t, "lower_bound", s.Kind, text)
	require.Contains(t, s.Answer[0], "you really need may be higher")
	require.Equal(t, 1, strings.Count(text, "got a 502 or 503"), text)
	require.Contains(t, text, "so the limit is a lower bound")
	require.NotContains(t, text, "Warning")
}

// Four workers never hold more than four permits, however fast they resend.
func TestOutageRaisesNoLimit(t *testing.T) {
	for _, test := range []struct {
		name            string
		logged          string // duration of a 502
		microsPerResend int
	}{
		{"retries of a few milliseconds", "3", 4000},
		{"that seem to overlap after rounding", "3", 2500},
		{"several retries per millisecond", "0", 200},
		{"no logged duration", "-", 4000},
	} {
		t.Run(test.name, func(t *testing.T) {
			var log strings.Builder
			random := rand.New(rand.NewPCG(1, 2))
			for range 4 {
				for micros := 0; micros < 10_000_000; {
					if micros < 5_000_000 || micros > 5_600_000 {
						took := 100 + random.IntN(400)
						log.WriteString(steadily(1, micros/1000, 0, "ann", "n1", took, 200))
						micros += 1000 * (took + 2)
						continue
					}
					fmt.Fprintf(&log, "%dms,ann,logs,backend,%s,502\n", micros/1000, test.logged)
					micros += test.microsPerResend
				}
			}
			path := importFiles(t, statusHeader+log.String())
			for _, text := range []string{"logs.throttled < 1%", "logs.throttled <= 0%"} {
				s := answer(t, path, goal(text)).Sizing
				require.Equal(t, []string{"4"}, s.Recommended, text)
				requireLowerBound(t, s)
			}
		})
	}
}

// Failures must neither pile up, nor dilute the percentage of throttled searches, however long they took.
func TestOutageLeavesTheLimitOfTheServedSearches(t *testing.T) {
	var wholeSeconds, fastInWholeSeconds, outageInWholeSeconds, oneEach, oneEachAtOnce string
	for i := range 300 {
		wholeSeconds += fmt.Sprintf("2026-03-04T10:00:%02dZ,ann,logs,n1,450,200\n", i/6)
		fastInWholeSeconds += fmt.Sprintf("2026-03-04T10:00:%02dZ,ann,logs,n1,12,200\n", i/6)
		outageInWholeSeconds += fmt.Sprintf("2026-03-04T10:00:%02dZ,ann,logs,n1,20,502\n", 55+i/100)
		oneEach += steadily(1, 30_000+400*i, 0, fmt.Sprint("user", i), "n1", 2, 502)
		oneEachAtOnce += fmt.Sprintf("30000ms,ann,logs-%d,n1,20,502\n", i)
	}
	withBurst := steadily(200, 0, 100, "ann", "n1", 12, 200) + steadily(8, 25_000, 1, "ann", "n1", 12, 200)
	for _, test := range []struct {
		name, served, outage string
		warned               bool
	}{
		{"whole seconds", wholeSeconds, outageInWholeSeconds, true},
		{"whole seconds and faster searches", fastInWholeSeconds, outageInWholeSeconds, true},
		{"many more failures than searches", withBurst, steadily(1000, 30_000, 1, "ann", "n1", 2, 502), true},
		{"many slow failures in turn", withBurst, steadily(3000, 30_000, 22, "ann", "n1", 20, 502), false},
		{"one failure for each of many users", withBurst, oneEach, false},
		{"one failure for each of many indices", withBurst, oneEachAtOnce, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			without := answer(t, importFiles(t, statusHeader+test.served), goal("logs.throttled < 1%")).Sizing
			with := answer(t, importFiles(t, statusHeader+test.served+test.outage), goal("logs.throttled < 1%")).Sizing
			require.Equal(t, without.Recommended, with.Recommended)
			require.Equal(t, test.warned, strings.Contains(with.Answer[2], "got a 502 or 503"), with.Answer[2])
		})
	}
}

func TestLogWithNothingServedSaysSo(t *testing.T) {
	path := importFiles(t, statusHeader+steadily(40, 0, 1, "ann", "n1", 3, 502))
	for name, options := range map[string]size.Options{
		"goal on throttling": goal("logs.throttled < 1%"),
		"goal on latency":    goal("logs.p95 < 1s"),
		"listed limits":      goal("logs.throttled < 1%", "groups.logs.node_limit=1,4"),
		"other settings":     goal("logs.throttled < 1%", "groups.logs.node_limit=1,4", "groups.logs.by=group,username"),
		"no goal":            {Set: []string{"groups.logs.node_limit=1,4"}, Seed: 1, Runs: 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := answer(t, path, options).Sizing
			text := strings.Join(s.Answer, "\n")
			require.Empty(t, s.Recommended)
			require.Contains(t, text, "Warning: no search in the log was served: 40 searches got a 502 or 503")
			require.NotContains(t, text, "lower bound")
		})
	}
}

func TestGoalWithOnlyUnservedSearchesGetsNoLimit(t *testing.T) {
	log := steadily(200, 0, 100, "ann", "n1", 250, 200) + steadily(20, 30_000, 10, "bob", "n1", 1, 503)
	path := importFiles(t, statusHeader+log)
	for _, text := range []string{"logs.from(30s).until(31s).throttled < 1%", "bob.throttled < 1%"} {
		s := answer(t, path, goal(text)).Sizing
		require.Empty(t, s.Recommended, text)
		require.Contains(t, s.Answer[0], "there are no served searches in ")
		require.NotContains(t, strings.Join(s.Answer, "\n"), "lower bound", text)
	}
}

// If the group were not sized, no limit would throttle its searches, and nothing would warn of them.
func TestGroupWithOnlyUnservedSearchesIsStillSized(t *testing.T) {
	refused := strings.ReplaceAll(steadily(20, 30_000, 10, "bob", "n1", 1, 503), "logs", "batch")
	path := importFiles(t, statusHeader+steadily(200, 0, 100, "ann", "n1", 250, 200)+refused)
	s := answer(t, path, goal("requests.throttled < 1%")).Sizing
	require.Equal(t, []string{"3", "1"}, s.Recommended)
	requireLowerBound(t, s)
	require.Contains(t, answer(t, path, goal("batch.throttled < 1%")).Sizing.Answer[0], `no served searches in group "batch"`)
}

func TestAnswerSaysThatRunReplaysUnservedSearches(t *testing.T) {
	log := steadily(200, 0, 100, "ann", "n1", 250, 200) + steadily(30, 10_000, 3, "ann", "n1", 30, 503)
	s := answer(t, importFiles(t, statusHeader+log), goal("logs.throttled < 1%", "groups.logs.node_limit=4,40")).Sizing
	require.Contains(t, s.Answer, "wlmsim size leaves out 30 searches with a 502 or 503, which wlmsim run replays.")
}

func TestUnservedSearchesMakeALowerBoundIfTheyCouldRaiseTheLimit(t *testing.T) {
	usual := steadily(200, 0, 100, "ann", "n1", 250, 200) // It needs three permits.
	peak := func(user, node string) string { return steadily(7, 30_000, 10, user, node, 1, 503) }
	var scattered, manyUsers string
	for i := range 7 {
		scattered += steadily(1, 2000*i+60, 0, "ann", "n1", 1, 502)
		manyUsers += steadily(1, 30_000+10*i, 0, fmt.Sprint("user", i), "n1", 1, 503)
	}
	mostlyFast := steadily(300, 0, 100, "ann", "n1", 20, 200) + steadily(4, 31_000, 4000, "ann", "n1", 3000, 200)
	timedOut := steadily(1, 10, 0, "ann", "n1", 60_000, 504)
	busy := steadily(200, 0, 100, "bob", "n1", 950, 200)
	otherNodes := steadily(200, 0, 100, "ann", "n2", 250, 200) + steadily(200, 0, 100, "ann", "n3", 250, 200)
	for _, test := range []struct {
		name, log, goal, set, limit string
		lowerBound                  bool
	}{
		{"a refused peak", usual + peak("ann", "n1"), "logs.throttled < 1%", "", "3", true},
		{"that the goal allows", usual + peak("ann", "n1"), "logs.throttled < 5%", "", "3", false},
		{"without an upstream", usual + peak("ann", "backend"), "logs.throttled < 1%", "", "3", true},
		{"on one of three nodes", usual + otherNodes + peak("ann", "n1"), "logs.throttled <= 0%", "", "3", true},
		{"below another user's limit", usual + busy + peak("ann", "n1"), "logs.throttled < 1%", "", "10", false},
		{"of the goal's user", usual + busy + peak("ann", "n1"), "ann.throttled < 1%", "", "3", true},
		{"of many users", usual + manyUsers, "logs.throttled < 1%", "", "3", false},
		{"who share a bucket", usual + manyUsers, "logs.throttled < 1%", "groups.logs.by=group", "3", true},
		{"an outage at the usual rate", usual + steadily(50, 20_000, 100, "ann", "n1", 1, 502), "logs.throttled <= 0%", "", "3", false},
		{"a peak of the rare slow searches", mostlyFast + steadily(10, 50_000, 200, "ann", "n1", 0, 503), "logs.throttled < 1%", "", "1", true},
		{"scattered 502s", usual + scattered, "logs.throttled < 10%", "", "3", false},
		{"scattered 502s and a 504 of a minute", usual + scattered + timedOut, "logs.throttled < 1%", "", "4", true},
		{"slow 502s that pile up", usual + steadily(30, 20_000, 100, "ann", "n1", 3000, 502), "logs.throttled < 1%", "", "3", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := answer(t, importFiles(t, statusHeader+test.log), goal(test.goal, strings.Fields(test.set)...)).Sizing
			require.Equal(t, []string{test.limit}, s.Recommended)
			if test.lowerBound {
				requireLowerBound(t, s)
				return
			}
			require.Equal(t, "single", s.Kind)
			require.NotContains(t, strings.Join(s.Answer, "\n"), "got a 502")
		})
	}
}

// With a goal on latency, counting cannot decide what the 502s would need.
func TestFewUnservedSearchesAreNegligibleOnlyIfTheyAreQuick(t *testing.T) {
	usual := statusHeader + steadily(400, 0, 100, "ann", "n1", 250, 200)
	options := goal("logs.throttled < 1%")
	options.Goals = append(options.Goals, "logs.p95 < 1s")
	for _, test := range []struct {
		took   int
		warned bool
	}{{1, false}, {30_000, true}} {
		s := answer(t, importFiles(t, usual+steadily(3, 5000, 10, "ann", "n1", test.took, 502)), options).Sizing
		text := strings.Join(s.Answer, "\n")
		require.Equal(t, test.warned, strings.Contains(text, "got a 502 or 503"), text)
	}
}

// Without nodes, the offer is for one coordinator. It has room for a peak that three coordinators would not.
func TestUnservedSearchesAreComparedWithTheWorstCase(t *testing.T) {
	usual := statusHeader + steadily(200, 0, 100, "ann", "", 850, 200)
	sizeWithPeak := func(searches int) *result.Sizing {
		log := usual + steadily(searches, 30_000, 10, "ann", "", 1, 503)
		return answer(t, importFiles(t, log), goal("logs.throttled <= 0%")).Sizing
	}
	require.Equal(t, "range", sizeWithPeak(9).Kind)
	higher := sizeWithPeak(10)
	require.Equal(t, "lower_bound", higher.Kind)
	require.Equal(t, []string{"1"}, higher.AtLeast)
	require.NotContains(t, higher.Answer[2], "the limit is a lower bound", "the offer may also be too high")
}

// Counting cannot decide a goal on latency, so only the number of searches is left to go by.
func TestGoalThatNeedsASimulationMentionsManyUnservedSearches(t *testing.T) {
	usual := statusHeader + steadily(200, 0, 100, "ann", "n1", 250, 200)
	answerWith := func(unserved int) string {
		path := importFiles(t, usual+steadily(unserved, 30_000, 10, "ann", "n1", 1, 503))
		return strings.Join(answer(t, path, goal("logs.p95 < 1s")).Sizing.Answer, "\n")
	}
	require.NotContains(t, answerWith(1), "got a 502 or 503")
	require.Contains(t, answerWith(20), "20 searches got a 502 or 503")
}

// Release 0.8.0 gave a search with a 503 the duration of another one, and left its takes empty.
func TestLowerBoundIgnoresDurationsThatAnEarlierImportBorrowed(t *testing.T) {
	path := importFiles(t, "start,user,path,node,duration\n0s,ann,/logs/_search,n1,1s\n1s,ann,/_plugins/_sql,n1,1s\n")
	const trace = `time,user,roles,index,takes,duration,node,group
0ms,ann,,logs,1000ms,1000ms,d1,
5000ms,ann,,logs,,1000ms,d1,
5110ms,ann,,logs,,1000ms,d1,
5230ms,ann,,logs,,1000ms,d1,
`
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(trace), 0o600))
	s := answer(t, path, goal("logs.throttled <= 0%")).Sizing
	require.Equal(t, []string{"3"}, s.Recommended)
	require.Equal(t, []string{"1"}, s.AtLeast)
}
