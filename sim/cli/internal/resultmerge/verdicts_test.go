package resultmerge_test

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/resultmerge"
	"github.com/wlmsim/wlmsim/sim/cli/internal/untried"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

const expectation = "expect load.web.during(gc).throttled == 0"

// generateRuns returns a run for each seed of a file with two steps and an expectation, before any command has judged them.
func generateRuns(t *rapid.T, file string) (runs []*result.Result) {
	isDrawn := rapid.Bool().Draw(t, "drawn")
	oneIn := func(n int, label string) bool { return rapid.IntRange(1, n).Draw(t, label) == n }
	for seed := range rapid.Uint64Range(1, 6).Draw(t, "seeds") {
		r := &result.Result{File: file, Digest: file, Profile: "3.10", Seed: seed}
		r.Repeat = result.Command("run", file, "--seed", fmt.Sprint(seed))
		for _, step := range []string{"steps.1", "steps.2"} {
			if oneIn(3, "tries "+step) {
				r.Tried = append(r.Tried, step)
			} else {
				// A comment can move the step to another line on the machine of any shard.
				line := rapid.IntRange(1, 2).Draw(t, "line")
				r.Untried = append(r.Untried, result.Untried{Name: step, Line: line, Message: "no effect", Drawn: isDrawn})
			}
		}
		c := check.Result{Name: expectation, Kind: check.Expect, Line: rapid.IntRange(3, 4).Draw(t, "line"), Verdict: check.Passed}
		if !oneIn(3, "checks") {
			c.Verdict = check.NotChecked
			r.Untried = append(r.Untried, result.Untried{Name: c.Name, Line: c.Line, Message: "not checked", Drawn: isDrawn})
		}
		r.Add(result.Check{Result: c})
		if oneIn(8, "fails") {
			r.Add(result.Check{Name: "settles", Verdict: check.Failed})
		}
		runs = append(runs, r)
	}
	return runs
}

// wholeVerdict is the manual's rule for a run of a complete campaign, written without package untried.
func wholeVerdict(r *result.Result, runs []*result.Result) check.Verdict {
	for _, u := range r.Untried {
		wasTried := slices.ContainsFunc(runs, func(other *result.Result) bool {
			return slices.Contains(other.Tried, u.Name) || (u.Name == expectation && other.Checks[0].Verdict == check.Passed)
		})
		if r.Verdict == check.Passed && !wasTried && (len(runs) > 1 || !u.Drawn) {
			return check.Inconclusive
		}
	}
	return r.Verdict
}

// split returns the documents that run --shard writes for each of count shards.
func split(runs []*result.Result, count int) (shards []report.Document) {
	for index := range count {
		own := slices.DeleteFunc(slices.Clone(runs), func(r *result.Result) bool { return int(r.Seed)%count != index })
		if count == 1 {
			own = untried.Judge(own, untried.Complete)
		}
		shards = append(shards, report.Document{Results: own, Shards: []report.Shard{{
			Inputs: runs[0].File, Seeds: uint64(len(runs)), Index: uint64(index), Count: uint64(count),
			Planned: len(own), Finished: len(own),
		}}})
	}
	return shards
}

// mergeStored merges documents as the command does, from their JSON.
func mergeStored(t *rapid.T, documents []report.Document) report.Document {
	var files []resultmerge.File
	for _, d := range documents {
		var text bytes.Buffer
		require.NoError(t, d.WriteJSON(&text))
		stored, err := report.ReadDocument(&text)
		require.NoError(t, err)
		files = append(files, resultmerge.File{Document: stored})
	}
	merged, err := resultmerge.Merge(files, io.Discard)
	require.NoError(t, err)
	return merged
}

func TestMergedVerdictsEqualThoseOfTheWholeRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := map[string]check.Verdict{}
		var documents []report.Document
		for _, file := range []string{"a.yaml", "b.yaml"} {
			runs := generateRuns(t, file)
			for i, r := range untried.Judge(runs, untried.Complete) {
				want[r.Repeat] = wholeVerdict(runs[i], runs)
				require.Equal(t, want[r.Repeat], r.Verdict, "in the whole run")
			}
			documents = append(documents, split(runs, rapid.IntRange(1, len(runs)).Draw(t, "shards"))...)
		}
		// A third campaign never becomes complete, and must not affect the others.
		if other := generateRuns(t, "c.yaml"); len(other) > 1 {
			documents = append(documents, split(other, 2)[0])
		}

		var merged report.Document
		for len(documents) > 0 {
			documents = rapid.Permutation(documents).Draw(t, "order")
			size := rapid.IntRange(min(2, len(documents)), len(documents)).Draw(t, "group")
			group, rest := documents[:size:size], slices.Clone(documents[size:])
			if rapid.Bool().Draw(t, "with its own output") {
				group = append(group, mergeStored(t, group))
			}
			merged, documents = mergeStored(t, group), rest
			if len(documents) > 0 {
				documents = append(documents, merged)
			}
		}

		for _, r := range merged.Results {
			if r.File == "c.yaml" {
				require.NotEqual(t, check.Inconclusive, r.Verdict, "its missing shard may try the steps")
				continue
			}
			require.Equal(t, want[r.Repeat], r.Verdict, r.Repeat)
			delete(want, r.Repeat)
		}
		require.Empty(t, want)
	})
}
