package page_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/page"
	"github.com/wlmsim/wlmsim/sim/result"
)

// newResult returns a result whose About would end a script element unless it is escaped.
func newResult(file string, v check.Verdict) *result.Result {
	return &result.Result{File: file, About: "</script><!--", Verdict: v, Repeat: "wlmsim run " + file}
}

// embeddedData returns the decompressed data blocks of a page, by element ID.
func embeddedData(t *testing.T, text string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, part := range strings.Split(text, `<script type="text/plain" id="`)[1:] {
		id, part, _ := strings.Cut(part, `">`)
		encoded, _, closed := strings.Cut(part, "</script>")
		require.True(t, closed, id)
		zip, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
		require.NoError(t, err)
		plain, err := io.ReadAll(zip)
		require.NoError(t, err)
		all[id] = string(plain)
	}
	return all
}

// historyOf returns a history file in which a fault with each of the descriptions begins.
func historyOf(t *testing.T, descriptions ...string) *fstest.MapFile {
	t.Helper()
	log := history.NewLog(len(descriptions))
	for _, description := range descriptions {
		log.Add(history.Event{Kind: history.FaultBegin, Detail: description})
	}
	var text bytes.Buffer
	require.NoError(t, history.Write(&text, history.Header{}, log.Events()))
	return &fstest.MapFile{Data: text.Bytes()}
}

func renderPage(t *testing.T, results []*result.Result, histories fstest.MapFS) string {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, page.Write(&b, results, func(r *result.Result) (fs.File, error) { return histories.Open(r.File) }))
	require.LessOrEqual(t, b.Len(), page.MaxBytes)
	return b.String()
}

func TestPageEmbedsResultsAndHistoriesOfFailuresAndFirstRuns(t *testing.T) {
	results := []*result.Result{newResult("a", check.Passed), newResult("a", check.Passed), newResult("a", check.Failed), newResult("b", check.Passed), newResult("none", check.Passed)}
	parts := embeddedData(t, renderPage(t, results, fstest.MapFS{"a": historyOf(t, "of a"), "b": historyOf(t, "of b")}))
	var json bytes.Buffer
	require.NoError(t, report.JSON(&json, results))
	require.Equal(t, []string{"derived", "history-1", "history-3", "history-4", "results"}, slices.Sorted(maps.Keys(parts)))
	require.Equal(t, json.String(), parts["results"])
	require.Contains(t, parts["history-1"], "fault begins: of a")
	require.Contains(t, parts["history-3"], "fault begins: of a")
	require.Contains(t, parts["history-4"], "fault begins: of b")
}

func TestDamagedHistoryCostsOnlyItsOwnTimeline(t *testing.T) {
	results := []*result.Result{newResult("a", check.Passed), newResult("b", check.Passed)}
	damaged := historyOf(t, "of a", "of a")
	damaged.Data = damaged.Data[:len(damaged.Data)-5]
	parts := embeddedData(t, renderPage(t, results, fstest.MapFS{"a": damaged, "b": historyOf(t, "of b")}))
	require.JSONEq(t, `{"events": 0, "error": "line 3: missing final newline"}`, parts["history-1"])
	require.Contains(t, parts["history-2"], "fault begins: of b")
}

func withProfile(profile string, r *result.Result) *result.Result {
	r.Profile = profile
	return r
}

func TestPageEmbedsTheFirstHistoryOfEachProfile(t *testing.T) {
	results := []*result.Result{
		withProfile("submitted", newResult("a", check.Failed)),
		withProfile("submitted", newResult("a", check.Passed)),
		withProfile("reviewed", newResult("a", check.Passed)),
		withProfile("reviewed", newResult("a", check.Passed)),
		withProfile("3.10", newResult("a", check.Passed)),
	}
	parts := embeddedData(t, renderPage(t, results, fstest.MapFS{"a": historyOf(t)}))
	require.Equal(t, []string{"derived", "history-1", "history-3", "history-5", "results"}, slices.Sorted(maps.Keys(parts)))
}

// Histories take up the page's room in the order in which they are written.
func TestFurtherProfileCrowdsOutNoOtherHistory(t *testing.T) {
	results := []*result.Result{
		withProfile("submitted", newResult("a", check.Passed)),
		withProfile("reviewed", newResult("a", check.Passed)),
		withProfile("submitted", newResult("b", check.Passed)),
		withProfile("reviewed", newResult("b", check.Failed)),
		withProfile("3.10", newResult("b", check.Passed)),
	}
	results[1].Searches.Sent = 1000
	text := renderPage(t, results, fstest.MapFS{"a": historyOf(t), "b": historyOf(t)})
	want := []string{"history-4", "history-1", "history-3", "history-5", "history-2"}
	require.Equal(t, want, regexp.MustCompile(`history-\d`).FindAllString(text, -1))
}

// A page omits histories and results to stay within maxBytes, starting with those of runs that passed.
func TestAPageStaysSmall(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	noise := make([]byte, 5<<20) // Random bytes do not compress.
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	results := []*result.Result{newResult("passed", check.Passed), newResult("failed", check.Failed), newResult("small", check.Passed)}
	var descriptions []string
	for chunk := range slices.Chunk(noise, 64<<10) {
		descriptions = append(descriptions, base64.StdEncoding.EncodeToString(chunk))
	}
	large := historyOf(t, descriptions...)
	results[0].Timeline, results[1].Timeline = &result.Timeline{}, &result.Timeline{} // The page would otherwise list each fault twice.
	parts := embeddedData(t, renderPage(t, results, fstest.MapFS{"passed": large, "failed": large, "small": historyOf(t)}))
	require.Contains(t, parts, "history-2")
	require.Contains(t, parts, "history-3")
	require.NotContains(t, parts, "history-1")

	results = nil
	for i := range 12 {
		r := newResult("many", check.Passed)
		r.About = base64.StdEncoding.EncodeToString(noise[i*100_000 : (i+5)*100_000])
		results = append(results, r)
	}
	results = append(results, newResult("failed", check.Failed))
	text := renderPage(t, results, nil)
	require.Contains(t, embeddedData(t, text)["results"], `"file": "failed"`)
	require.Contains(t, text, `"results":13`, "the page must count omitted results too")
}

func TestPageCountsNoResultThatWasOnlyStopped(t *testing.T) {
	interrupted, earlyEnd := newResult("a", check.Inconclusive), newResult("campaign", check.Inconclusive)
	interrupted.Incomplete = true
	interrupted.Add(result.Check{Name: "process", Verdict: check.Inconclusive, Symptom: "interrupted"})
	earlyEnd.Add(result.Check{Name: "finished", Verdict: check.Inconclusive})
	text := renderPage(t, []*result.Result{newResult("a", check.Passed), newResult("a", check.Failed), interrupted, earlyEnd}, nil)
	for _, field := range []string{`"not_passed":1,`, `"title":"1 of 2 did not pass; the campaign was stopped"`, `"only_stopped":[3,4]`, `"entries":null`} {
		require.Contains(t, text, field)
	}
}
