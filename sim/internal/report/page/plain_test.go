package page_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/page"
	"github.com/wlmsim/wlmsim/sim/result"
)

// plainLines returns the lines of what a page shows without its scripts.
func plainLines(t *testing.T, results ...*result.Result) []string {
	var out strings.Builder
	require.NoError(t, page.Write(&out, results, func(*result.Result) (fs.File, error) { return nil, fs.ErrNotExist }))
	_, text, _ := strings.Cut(out.String(), "<main id=\"main\">\n")
	text, _, _ = strings.Cut(text, "\n</ul>\n</main>")
	return strings.Split(text, "\n")
}

func TestPlainVerdictsListTheWorstFirstAndCountAll(t *testing.T) {
	var results []*result.Result
	for seed := range uint64(60) {
		results = append(results, &result.Result{File: "a.yaml", Profile: "3.10", Seed: seed, Verdict: check.Passed, Summary: "fine"})
	}
	results[57].Warnings = []result.Warning{{Message: "odd"}}
	results[56].Checks = []result.Check{{Name: "a == 200", Verdict: check.ExpectedFailure}}
	results[58].Verdict, results[58].Summary = check.Inconclusive, strings.Repeat("é", 600)
	results[59].Verdict, results[59].File, results[59].Summary = check.Failed, "<i>.yaml", "a < b"
	results[59].Compared = []string{"limit=<2>"}

	lines := plainLines(t, results...)
	require.Equal(t, "<h1>2 of 60 did not pass (1 failed, 1 inconclusive)</h1>", lines[0])
	require.Equal(t, []string{
		"<li><b>Failed</b> (&lt;i&gt;.yaml, limit=&lt;2&gt;, profile 3.10, seed 59): a &lt; b</li>",
		"<li><b>Inconclusive</b> (a.yaml, profile 3.10, seed 58): " + strings.Repeat("é", 500) + "…</li>",
		"<li><b>Passed, with a failure that the file expects</b> (a.yaml, profile 3.10, seed 56): a == 200</li>",
		"<li><b>Passed, with 1 warning</b> (a.yaml, profile 3.10, seed 57): fine</li>",
		"<li><b>Passed</b> (a.yaml, profile 3.10, seed 0): fine</li>",
	}, lines[3:8])
	require.Equal(t, "<li>and 10 more</li>", lines[len(lines)-1])
}

func TestPlainVerdictsListEachFailedFileBeforeFurtherSeeds(t *testing.T) {
	var results []*result.Result
	for _, file := range []string{"a.yaml", "b.yaml"} {
		for seed := range uint64(55) {
			results = append(results, &result.Result{File: file, Profile: "3.10", Seed: seed, Verdict: check.Failed})
		}
	}
	require.Contains(t, plainLines(t, results...)[4], "b.yaml")
}

func TestPlainAnswerOfSizeIsWholeAndEscaped(t *testing.T) {
	long := strings.Repeat("long ", 200)
	sizing := &result.Sizing{
		Answer: []string{"Start with node_limit 3.", long, "Warning: logger <b> was left out."}, Summary: 1,
		Requests: []result.Request{{When: "if <i> is new", Method: "PUT", Path: "/g", Body: []byte(`["</pre>"]`)}},
	}
	for verdict, word := range map[check.Verdict]string{check.Passed: "Answer", check.Failed: "Failed"} {
		lines := plainLines(t, &result.Result{File: "a.yaml", Verdict: verdict, Sizing: sizing})
		require.Equal(t, []string{
			"<li><b>" + word + "</b> (a.yaml): Start with node_limit 3.<br>" + long + "<br>Warning: logger &lt;b&gt; was left out." +
				"<pre># if &lt;i&gt; is new",
			"PUT /g",
			"[&#34;&lt;/pre&gt;&#34;]</pre></li>",
		}, lines[3:])
	}
}

func TestPlainPageExplainsOnlyTheProfilesThatItLists(t *testing.T) {
	for _, profiles := range [][]string{{"submitted", "reviewed"}, {"3.10", "reviewed"}, {"submitted"}, {"3.10"}} {
		var results []*result.Result
		for _, profile := range profiles {
			results = append(results, &result.Result{File: "a.yaml", Profile: profile, Verdict: check.Passed})
		}
		aboveList := plainLines(t, results...)[1]
		submitted, reviewed := slices.Contains(profiles, "submitted"), slices.Contains(profiles, "reviewed")
		require.Equal(t, submitted, strings.Contains(aboveList, "submitted"), aboveList)
		require.Equal(t, reviewed, strings.Contains(aboveList, "reviewed"), aboveList)
		require.Equal(t, submitted || reviewed, strings.Contains(aboveList, "the pull request that adds throttling"), aboveList)
	}
}
