package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/opensearch"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestOnlyListedChecksMayDisagree(t *testing.T) {
	known := knownDifferences{"a.yaml": {Cause: "Discovery is not simulated.", Checks: []string{"listed"}}}
	resultOf := func(verdict check.Verdict, names ...string) *result.Result {
		r := &result.Result{File: "a.yaml"}
		r.Add(result.Check{Name: "fine", Verdict: check.Passed})
		for _, name := range names {
			r.Add(result.Check{Name: name, Verdict: verdict})
		}
		return r
	}
	passed := resultOf(check.Passed)

	for _, c := range []struct {
		pair
		says    string
		isError bool
	}{
		{pair{passed, passed}, "agrees       a.yaml, although it is listed", false},
		{pair{passed, resultOf(check.Failed, "listed")}, "listed       a.yaml: Discovery is not simulated.", false},
		{pair{passed, resultOf(check.Inconclusive, opensearch.StallCheck, "listed")}, "listed: 1", false},
		{pair{passed, resultOf(check.Failed, "listed", "other")}, "disagree: 1", true},
		{pair{passed, resultOf(check.Inconclusive, opensearch.StallCheck)}, "inconclusive: 1", true},
		{pair{passed, resultOf(check.Inconclusive, opensearch.CausesCheck, "listed")}, "disagree: 1", true},
		{pair{resultOf(check.Failed, "listed"), passed}, "in the simulation", true},
	} {
		var text strings.Builder
		err := known.summarize(&text, []pair{c.pair})
		require.Contains(t, text.String(), c.says)
		require.Equal(t, c.isError, err != nil, text.String())
	}
}

// playableExamples returns the examples that a release with the throttle can play, by their paths from the root of
// the repository, which becomes the working directory.
func playableExamples(t *testing.T) []string {
	t.Chdir("../../../..")
	paths, _, err := playableIn("scenarios", &opensearch.Build{Throttles: true})
	require.NoError(t, err)
	for i := range paths {
		paths[i] = filepath.ToSlash(paths[i])
	}
	return paths
}

func TestListedDifferencesNameChecksOfPlayableExamples(t *testing.T) {
	playable := playableExamples(t)
	require.GreaterOrEqual(t, len(playable), 100)
	known, err := readKnown()
	require.NoError(t, err)
	for path, entry := range known {
		require.Contains(t, playable, path)
		require.NotEmpty(t, entry.Cause, path)
		f, err := scenario.Read(path)
		require.NoError(t, err)
		r, err := world.Run(f, world.Options{})
		require.NoError(t, err)
		names := []string{opensearch.CausesCheck, opensearch.HarnessCheck}
		for _, c := range r.Checks {
			names = append(names, c.Name)
		}
		require.Subset(t, names, entry.Checks, path)
	}
}

// A finding says "Played" if one of its scenarios can play, and otherwise why none can.
func TestEachFindingSaysWhetherItWasPlayed(t *testing.T) {
	playable := playableExamples(t)
	text, err := os.ReadFile("docs/findings.md")
	require.NoError(t, err)
	for _, finding := range strings.Split(string(text), "\n### ")[1:] {
		finding, _, _ = strings.Cut(finding, "\n## ")
		title, _, _ := strings.Cut(finding, "\n")
		links := regexp.MustCompile(`scenarios/[^)]*\.yaml`).FindAllString(finding, -1)
		canPlay := slices.ContainsFunc(links, func(path string) bool { return slices.Contains(playable, path) })
		require.Equal(t, canPlay, strings.Contains(finding, "*Played*"), title)
	}
}
