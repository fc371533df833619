package size_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/size"
	"github.com/wlmsim/wlmsim/sim/survey"
)

// importFiles returns the path of the scenario. In slow logs, IDs are users.
func importFiles(t *testing.T, texts ...string) string {
	var paths []string
	for _, text := range texts {
		paths = append(paths, writeFile(t, text))
	}
	var o survey.LogOptions
	if strings.Contains(texts[0], "took_millis[") {
		o.Fields = map[string]string{"user": "id"}
	}
	requests, err := survey.ReadLogs(paths, o)
	require.NoError(t, err)
	path := writeFile(t, string(requests.Replay(nil, "trace.csv").Text()))
	trace, err := os.Create(filepath.Join(filepath.Dir(path), "trace.csv"))
	require.NoError(t, err)
	require.NoError(t, errors.Join(requests.WriteTrace(trace), trace.Close()))
	return path
}

func number(t *testing.T, text string) int {
	n, err := strconv.Atoi(text)
	require.NoError(t, err)
	return n
}

// evidence has, by kind of answer, the ratio of each answer to the true limit.
type evidence map[string][]float64

func (e evidence) add(kind string, answer, truth int) {
	e[kind] = append(e[kind], float64(answer)/float64(truth))
}

func (e evidence) String() string {
	var text strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(e)) {
		ratios, below := slices.Sorted(slices.Values(e[kind])), 0
		for below < len(ratios) && ratios[below] < 1 {
			below++
		}
		fmt.Fprintf(&text, "\n%-45s %3d cases, %3d below the truth; ratio to it: min %.2f, median %.2f, max %.2f", kind, len(ratios), below, ratios[0], ratios[len(ratios)/2], ratios[len(ratios)-1])
	}
	return text.String()
}

// WLMSIM_FIRST_SEED moves the cases to other seeds.
func TestAnswersHoldOnTheGroundTruth(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	cases := len(formats)
	if os.Getenv("WLMSIM_SOAK") != "" {
		cases = 200
	}
	first, _ := strconv.Atoi(os.Getenv("WLMSIM_FIRST_SEED")) // 0 if unset
	seen := evidence{}
	for seed := first; seed < first+cases; seed++ {
		f := formats[seed%len(formats)]
		t.Run(fmt.Sprint("seed ", seed, " ", f.name), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			truth := newGroundTruth(random)
			log, percent := f.render(random, truth.attempts()), pick(random, 0.01, 1, 2, 2, 5)
			path := importFiles(t, log.files(random)...)
			o := goal(fmt.Sprintf("logs.throttled < %v%%", percent))
			if !slices.ContainsFunc(log.lines, func(line string) bool { return strings.Contains(line, "logs") }) {
				_, err := size.Read(path, o)
				require.ErrorContains(t, err, `no load, group or user is named "logs"`)
				return
			}
			seen.judge(t, answer(t, path, o).Sizing, log, truth.searches, percent)
		})
	}
	t.Log(seen)
}

func (e evidence) judge(t *testing.T, s *result.Sizing, log rendering, truth []realSearch, percent float64) {
	want, said := smallestLimit(truth, percent), strings.Join(s.Answer, "\n")
	if log.complete {
		require.Equal(t, "single", s.Kind, said)
	}
	switch s.Kind {
	case "single":
		got, kind := number(t, best(s)), "single"
		if log.shown != nil { // nothing in the log tells of the loss, so the caveat has to
			require.Contains(t, said, "a slow log lacks scroll pages, throttled and failed searches, and any under its threshold")
			e.add("single, with an invisible loss", got, want)
			truth, want, kind = log.shown, smallestLimit(log.shown, percent), "single, against what such a log shows"
		}
		require.Less(t, throttledPercent(truth, got), percent, said)
		require.LessOrEqual(t, got, want+1, said)
		e.add(kind, got, want)
	case "range":
		low, high := number(t, s.Range[0][0]), number(t, s.Range[1][0])
		require.True(t, low <= want && want <= high, "want %d: %s", want, said)
		require.Contains(t, s.Answer[0], fmt.Sprintf("node_limit %d to %d, because", low, high))
		e.add("range, low end", low, want)
		e.add("range, high end", high, want)
	case "lower_bound":
		low := number(t, s.AtLeast[0])
		require.LessOrEqual(t, low, want, said)
		require.Contains(t, s.Answer[0], fmt.Sprintf("at least node_limit %d, because", low))
		e.add("lower bound", low, want)
		e.add("lower bound, limit as logged", number(t, best(s)), want)
		if low == 1 {
			e.add("lower bound of 1", low, want)
		}
		if s.Range != nil {
			e.add("lower bound, ten times the assumed durations", number(t, s.Range[1][0]), want)
		}
	default:
		t.Fatalf("kind %q: %s", s.Kind, said)
	}
}

// repeated returns n requests of user ann to one node.
func repeated(n int, change func(i int, a *attempt)) (all []attempt) {
	for i := range n {
		a := attempt{realSearch: realSearch{user: "ann", index: "logs", node: "1", took: 300}}
		change(i, &a)
		all = append(all, a)
	}
	return all
}

func TestHeadlineOfADistortedLog(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	retried := repeated(23, func(i int, a *attempt) {
		a.start, a.took, a.throttled = 5+10*min(i, 2)+100*max(0, i-2), 2000, i >= 2 && i < 22
	})
	scrolls := repeated(40, func(i int, a *attempt) {
		a.start, a.took, a.opensScroll, a.page = 1+i%4*50+i/4*510, 500, i < 4, i >= 4
	})
	panels := repeated(48, func(i int, a *attempt) { a.start, a.took = 1+i/12*7000, 105+i%12*15 })
	batches := repeated(8, func(i int, a *attempt) { a.start, a.batch = 1+i/2*7310, 1+i/2 })
	rare429 := repeated(4000, func(i int, a *attempt) { a.start, a.throttled = 1+i*1001, i == 7 })
	batched := strings.ReplaceAll(strings.Join(nginxLog(random, batches, true).lines, "\n"), "POST /_msearch", "POST /logs/_msearch")
	for _, test := range []struct {
		lines            []string
		goal, kind, want string
	}{
		{nginxLog(random, retried, true).lines, "throttled < 2%", "lower_bound", "^The log gives only a lower bound, at least node_limit 3, because 20 requests got a 429.*import a period without 429s.*as imported, node_limit 3 "},
		{nginxLog(random, retried, true).lines, "p95 < 5s", "estimate", "^This is only an estimate, because 20 requests got a 429"},
		{nginxLog(random, rare429, true).lines, "throttled < 2%", "single", "^node_limit 1 is the smallest.*Warning: 1 request got a 429"},
		{nginxLog(random, rare429, true).lines, "throttled < 0.5%", "lower_bound", "at least node_limit 1"},
		{nginxLog(random, scrolls, true).lines, "throttled < 2%", "single", "^node_limit 4 is the smallest"},
		{nginxLog(random, panels, false).lines, "throttled < 2%", "range", `^The range is node_limit 2 to 12, because a timestamp resolution of 1s.*\$msec.*The requests below use node_limit \d+, which holds only`},
		{[]string{batched}, "throttled < 2%", "lower_bound", "at least node_limit 1, because the log has one search per _msearch"},
		{slowLog(random, panels, 0).lines, "throttled < 2%", "single", "^node_limit 12 is the smallest.*Warning: a slow log lacks scroll pages"},
	} {
		s := answer(t, importFiles(t, strings.Join(test.lines, "\n")), goal("logs."+test.goal)).Sizing
		require.Regexp(t, test.want, strings.Join(s.Answer, " "))
		require.Equal(t, test.kind, s.Kind, test.want)
	}
}

// Missing searches can lower a percentage, so a bound needs their number.
func TestLowerBoundAllowsForMissingSearches(t *testing.T) {
	trace := "time,user,index,duration,node\n" + strings.Repeat("0s,ann,logs,1s,d1\n", 10)
	for distortion, want := range map[string]string{"kind: top_n": "1", "kind: top_n, count: 190": "7", "kind: truncated, count: 10": "10"} {
		path := writeFile(t, "imported: {distortions: [{"+distortion+"}]}\ngroups: {g: {by: username, node_limit: none}}\nload: {requests: {trace: trace.csv, via: trace, group: g}}")
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(trace), 0o666))
		s := answer(t, path, goal("g.throttled < 2%")).Sizing
		require.Equal(t, []string{want}, s.AtLeast, distortion)
		require.Equal(t, "10", best(s), distortion)
	}
}

// Within the logged second, bob's searches may all have started before ann's.
func TestRangeAllowsForOtherUsersInTheBucket(t *testing.T) {
	trace := "time,user,index,duration,node\n0s,ann,logs,500ms,d1\n" + strings.Repeat("0s,bob,logs,500ms,d1\n", 5)
	path := writeFile(t, "imported: {distortions: [{kind: coarse_times, time: 1s}]}\ngroups: {g: {node_limit: none}}\nload: {requests: {trace: trace.csv, via: trace, group: g}}")
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(trace), 0o666))
	for _, text := range []string{"ann.throttled < 2%", "g.throttled < 2% except bob"} {
		require.Equal(t, [][]string{{"1"}, {"6"}}, answer(t, path, goal(text)).Sizing.Range, text)
	}
}

func TestMadeUpUsersAreAReasonAndAreNotBlamed(t *testing.T) {
	log := strings.NewReplacer("user", "x", "node", "y").Replace(recorded(t))
	s := answer(t, importLog(t, log, nil), goal("logs.throttled < 5%", "groups.logs.by=username")).Sizing
	require.Regexp(t, "^The range is .*does not name its nodes.*; and the users are assumed", s.Answer[0])
	require.NotRegexp(t, "assumed-|No single user", strings.Join(s.Answer, " "))
	require.Empty(t, s.Demands[0].Deciders)
}
