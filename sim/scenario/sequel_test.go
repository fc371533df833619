package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func extended(t *testing.T, s *scenario.Sequel, at time.Duration, actions ...string) *scenario.Sequel {
	for _, action := range actions {
		step, err := s.Decode(scenario.Duration(at), action)
		require.NoError(t, err, action)
		s = s.With(step, action)
	}
	return s
}

func TestSequelChecksTheStepWithTheFile(t *testing.T) {
	f := parse(t, "steps:\n  - {at: 1s, search: one}\n")
	second := scenario.Duration(2 * time.Second)

	g := extended(t, scenario.NewSequel(f), 2*time.Second, "put_group: late, node_limit: 1", "{search: two, group: late}")
	require.Equal(t, second, g.File().Steps[1].At)
	require.Equal(t, "late", g.File().Steps[1].PutGroup.Name)
	require.Len(t, f.Steps, 1, "the file itself does not change")

	require.True(t, g.DefinesGroup("late"))
	require.False(t, g.DefinesGroup("two"), "that is a search")

	ended := extended(t, g, 2*time.Second, "end: one", "search: three")
	require.NotNil(t, ended.Step("three"))
	require.Nil(t, g.Step("three"), "an earlier sequel does not change")

	for text, want := range map[string]string{
		"search: one":              `step:1:9: duplicate id "one"`,
		`search: "tw\x6f"`:         `duplicate id "two"`,
		"end: twoo":                `did you mean "two"?`,
		"search: a, group: lte":    `step:1:19: unknown group "lte": did you mean "late"?`,
		"search: a, grup: late":    `step:1:12: unknown key "grup": did you mean "group"?`,
		"search: a, end: one":      "search and end in one step",
		"search: [":                "step:1",
		"crash: m9":                `step:1:8: unknown node "m9"`,
		"{search: a, expect: 5 +}": `step:1:23: unexpected end of expression`,
	} {
		_, err := g.Decode(second, text)
		require.ErrorContains(t, err, want, text)
	}
}

// The naive version makes all added steps part of the file, so it checks each step and expression against all of them.
func TestSequelAgreesWithACheckOfAllSteps(t *testing.T) {
	actions := []string{
		"search: s#", "search: s#, group: g#", "search: s#, index: x-#.1", "search: s#, via: d#", "search: s#, scroll: 1m",
		"search: s#, page_of: s#", "open_pit: s#", "search: s#, pit: s#", "end: s#", "end: s#, id: s#", "end: f-#",
		"put_group: g#, node_limit: 1", "put_group: g#, shared_limit: 1", "put_group: g#, by: username", "delete_group: g#",
		"put_rule: r#, group: g#, indices: [logs]", "delete_rule: r#", "create_index: x-#.1", "delete_index: x-#.1", "join: d#",
		"pause: d#, id: f-#", "pause: owner of g#", "link: [data, d#], loss: 1", "delay: coordinator.read, only: s#", "search: g#",
	}
	expressions := []string{
		"s# == 200", "s#.permit", "stats.g#.total_throttled > 0", "state.d#.leader == m1", `load.l.during("f-#").sent > 0`,
		"g#.status == 0", `state.m1.leader != g#`, `$env["s#"].status == 0`,
	}
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	draw := func(forms []string) string {
		text := forms[random.IntN(len(forms))]
		for strings.Contains(text, "#") {
			text = strings.Replace(text, "#", fmt.Sprint(1+random.IntN(4)), 1)
		}
		return text
	}

	accepted, compiled := 0, 0
	for range 4 {
		s := scenario.NewSequel(parse(t, "cluster: {data: 1}\nload: {l: {rate: 1/s, for: 1s}}\nsteps: [{at: 20s, search: s1}]"))
		for at := range scenario.Duration(50) {
			action := draw(actions)
			step, err := s.Decode(at*1e9, action)
			want, wantErr := scenario.NewSequel(s.File()).Decode(at*1e9, action)
			require.Equal(t, fmt.Sprint(wantErr), fmt.Sprint(err), action)
			if err == nil {
				require.Equal(t, want, step)
				s = s.With(step, action)
				filled := s.File().Filled().Steps
				require.Equal(t, &filled[len(filled)-1], s.Filled(step))
				accepted++
			}

			e := scenario.Expression(draw(expressions))
			_, err = s.ExcerptFor(e).Compile(e, scenario.InRun)
			_, wantErr = s.File().Compile(e, scenario.InRun)
			require.Equal(t, wantErr == nil, err == nil, "%s: %v, %v", e, wantErr, err)
			if err == nil {
				compiled++
			}
		}
	}
	require.Greater(t, accepted, 20)
	require.Positive(t, compiled)
}

func TestSequelCostsTheSameForEachFurtherStep(t *testing.T) {
	s := scenario.NewSequel(parse(t, "cluster: {data: 1}"))
	round := 0
	addRound := func() {
		round++
		for _, action := range []string{
			"put_group: g, shared_limit: #", "put_group: g#, node_limit: 1", "create_index: logs-#.01", "search: s#, group: g, index: logs-#.01",
			"pause: owner of g, id: fault-#", `end: "fault-#"`,
		} {
			s = extended(t, s, time.Duration(round), strings.ReplaceAll(action, "#", fmt.Sprint(round)))
		}
	}
	early := testing.AllocsPerRun(3, addRound)
	for range 30 {
		addRound()
	}
	require.Less(t, testing.AllocsPerRun(3, addRound), 1.2*early)
	require.Len(t, s.ExcerptFor("s7.status == 200").Steps, 3, "the search, its group and its index")
}
