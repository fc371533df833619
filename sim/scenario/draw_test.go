package scenario_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

const drawnFile = `steps:
  - {at: 1s..5s, crash: d1 or leader, id: boom, for: 1ms..2s}
  - {after: boom, at: 0s..30ms, link: [any, rest], loss: 1}
  - {at: 2s, delay: applier.published, node: any}
  - {at: 2s, link: [[any, d1 or d2], any, m1], loss: 1}
  - {at: 2s, lead: m1 or m2}
  - {at: 2s, clock: any, by: 1h}
`

func TestRangesPrintAsTheyParse(t *testing.T) {
	require.Equal(t, drawnFile, string(scenario.Print(parse(t, drawnFile))))
}

func TestDrawnValuesAreAssignments(t *testing.T) {
	f := parse(t, drawnFile)
	for seed := range uint64(20) {
		plain, drawn := f.ForSeed(seed)
		fixed, err := f.Set(drawn...)
		require.NoError(t, err)
		require.True(t, scenario.Equal(plain, fixed), "seed %d: %v", seed, drawn)
		again, more := plain.ForSeed(seed + 1)
		require.Same(t, plain, again)
		require.Empty(t, more)
	}
}

// A stored seed must draw the same values in every release.
func TestDrawsAreFrozen(t *testing.T) {
	_, drawn := parse(t, "steps: [{at: 980ms..1060ms, crash: leader or d1, for: 1s..3s, id: boom}]").ForSeed(3)
	require.Equal(t, []string{"steps.boom.at=1.0056s", "steps.boom.for=1.336s", "steps.boom.crash=leader"}, drawn)
}

func TestEveryDrawMustBeValid(t *testing.T) {
	for _, row := range []struct{ steps, want string }{
		{"[{at: 1s..5s, crash: d1, id: x}, {at: 3s, end: x}]", "would start before x"},
		{"[{at: 1s, crash: d1, for: 0s..2s}]", "means no end"},
		{"[{at: 1s-2s, crash: d1}]", "write a range as 1s..2s"},
		{"[{at: 1s, crash: d1, for: 100-200ms}]", "write a range as 1s..2s"},
		{"[{at: 1s, crash: d1 or d9}]", `unknown node "d9"`},
		{"[{at: 3s, end: x}, {at: 1s..3s, crash: d1, id: x}]", "would start before x"},
		{"[{at: 1s..5s, search: s, scroll: 1m}, {at: 3s, search: t, page_of: s}]", "would start before s"},
		{"[{after: x, at: 2s, pause: d2}, {at: 1s..5s, crash: d1, for: 1s, id: x}]", "move this step below it"},
		{"[{at: 1s, link: [d1 or d2, d2 or d3], loss: 1}]", "d2 is on two sides"},
		{"[{at: 1s, link: [[m1, m2, m3, d1, d2], any, any], loss: 1}]", "no node is left"},
		{"[{at: 1s, crash: any or leader}]", "cannot be one of several"},
		{"[{at: 1s, lead: m1 or d1}]", `unknown manager "d1"`},
		{"[{at: 1s, crash: random}]", `with "any" or "A or B"`},
		{"[{at: 1s, search: s, via: any}]", "only a fault in a file's steps can draw its node"},
		{"[{at: 1s, pause: d1, every: 1s..2s, times: 2}]", "a range is allowed only for"},
		{"[{at: 1s, crash: any, every: 5s, times: 3}]", "all repetitions"},
	} {
		_, err := scenario.Parse("f.yaml", []byte("steps: "+row.steps))
		require.ErrorContains(t, err, row.want, row.steps)
	}
}

func TestAppendedStepDrawsNothing(t *testing.T) {
	for _, step := range []string{"crash: any", "crash: d1, for: 1s..2s"} {
		_, err := scenario.NewSequel(parse(t, drawnFile)).Decode(0, step)
		require.Error(t, err, step)
	}
}

func TestExploredActionDrawsNothing(t *testing.T) {
	_, err := scenario.Parse("f.yaml", []byte("explore: {actors: {a: [{crash: d1 or d2}]}}"))
	require.ErrorContains(t, err, "only a fault in a file's steps can draw its node")
}

func TestDrawsCoverTheirRangesAndChoices(t *testing.T) {
	f := parse(t, "steps: [{at: 1s..1100ms, link: [any, d1, any], loss: 1}]")
	times, nodes := map[time.Duration]bool{}, map[string]bool{}
	for seed := range uint64(2000) {
		plain, _ := f.ForSeed(seed)
		s := plain.Steps[0]
		at := time.Duration(s.At)
		require.True(t, time.Second <= at && at <= 1100*time.Millisecond, "seed %d: %v", seed, at)
		require.NotEqual(t, s.Link.Sides[0], s.Link.Sides[2], "seed %d", seed)
		times[at], nodes[s.Link.Sides[0].Word] = true, true
	}
	require.Len(t, times, 101)
	require.Equal(t, map[string]bool{"m1": true, "m2": true, "m3": true, "d2": true, "d3": true}, nodes)
}

func TestFixingOneValueMovesNoOther(t *testing.T) {
	f := parse(t, drawnFile)
	fixed, err := f.Set("steps.boom.at=2s")
	require.NoError(t, err)
	_, all := f.ForSeed(7)
	_, others := fixed.ForSeed(7)
	require.Equal(t, all[1:], others)
}

// Released files can have "any" and " or " in the names of groups and users.
func TestOnlyChoicesAreDrawn(t *testing.T) {
	const groups = `groups:
  any: {shared_limit: 1}
  a: {shared_limit: 1}
  a or d1: {shared_limit: 1}
  each: {shared_limit: 1, by: username}
`
	for _, row := range []struct {
		action string
		want   []string
	}{
		{"lead: any", nil},
		{"pause: owner of any", nil},
		{"pause: owner of a or d1", nil},
		{"pause: owner of each for any", nil},
		{"pause: owner of each for ann or d1", nil},
		{"link: [[owner of a or d1], rest], loss: 1", nil},
		{"pause: owner of a or d2", []string{"d2", "owner of a"}},
		{"pause: owner of a or d1 or d2", []string{"d2", "owner of a or d1"}},
		{"pause: d2 or owner of each for ann or bob", []string{"d2", "owner of each for ann or bob"}},
	} {
		t.Run(row.action, func(t *testing.T) {
			f := parse(t, fmt.Sprintf("%ssteps: [{at: 1s, %s}]", groups, row.action))
			var nodes []string
			for seed := range uint64(20) {
				_, drawn := f.ForSeed(seed)
				for _, assignment := range drawn {
					nodes = append(nodes, strings.TrimPrefix(assignment, "steps.1.pause="))
				}
			}
			slices.Sort(nodes)
			require.Equal(t, row.want, slices.Compact(nodes))
		})
	}
}

func TestAnyIsNoDataNodeOppositeTheDataNodes(t *testing.T) {
	f := parse(t, "steps: [{at: 1s, link: [any, data], loss: 1}]")
	for seed := range uint64(20) {
		plain, _ := f.ForSeed(seed)
		require.Contains(t, []string{"m1", "m2", "m3"}, plain.Steps[0].Link.Sides[0].Word, "seed %d", seed)
	}
}

func TestThreeDotsGetAWarningWithBothReadings(t *testing.T) {
	for _, row := range []struct{ key, text string }{
		{"steps.1.at", "steps: [{at: 1us...30ms, crash: d1}]"},
		{"steps.1.for", "steps: [{at: 1s, crash: d1, for: 1us...30ms}]"},
		{"steps.1.by", "steps: [{at: 1s, delay: shards, node: d1, by: 1us...30ms}]"},
		{"cluster.latency", "cluster: {latency: 1us...30ms}\nsteps: [{at: 1s, search: s}]"},
	} {
		t.Run(row.key, func(t *testing.T) {
			warnings := parse(t, row.text).StaticWarnings()
			require.Len(t, warnings, 1)
			require.Contains(t, warnings[0].Message, "is read as 1us..0.30ms: write that, or 1us..30ms")
			require.Empty(t, parse(t, row.text, row.key+"=1us..0.30ms").StaticWarnings())
			require.Len(t, parse(t, row.text, row.key+"=1us...40ms").StaticWarnings(), 1)
		})
	}
}

func TestOtherNotationsForDrawsGetAHint(t *testing.T) {
	for _, at := range []string{"1s .. 2s", "1s to 2s", "[1s, 2s]", "1s-2s", "1s...2s", "1s...2.5s"} {
		_, err := scenario.Parse("f", []byte("steps: [{crash: d1, at: "+at+"}]"))
		require.ErrorContains(t, err, "write a range as 1s..2s", at)
	}
	for _, node := range []string{"Any", "any data", "d1|d2", "d1..d3"} {
		_, err := scenario.Parse("f", []byte("steps: [{at: 1s, crash: "+node+"}]"))
		require.ErrorContains(t, err, `"any" or "A or B"`, node)
	}
}
