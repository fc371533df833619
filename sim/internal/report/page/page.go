package page

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxBytes bounds a page, so that it can be sent by mail and opens at once.
const maxBytes = 10 << 20

//go:embed page.html style.css *.js uplot live/*.js live/*.css live/*.html
var files embed.FS

// Write writes a page that lists all results. It adds the details of the results that did not pass, and of the
// first result of each file, profile and known bug. Both are limited to what fits into [maxBytes]. The page says
// what was left out. openHistory opens the history of a run, or returns [fs.ErrNotExist].
func Write(w io.Writer, results []*result.Result, openHistory func(*result.Result) (fs.File, error)) error {
	var head bytes.Buffer
	head.Write(embedded("page.html"))
	writePlainVerdicts(&head, results)
	fmt.Fprintf(&head, "<style>%s%s</style>\n", embedded("uplot/uPlot.min.css"), embedded("style.css"))
	scripts := []string{"uplot/uPlot.iife.min.js", "elements.js", "searches.js", "curve.js", "data.js", "profiles.js", "list.js", "lanes.js", "panel.js", "race.js", "loads.js", "latency.js", "holders.js", "steps.js", "drawn.js", "entries.js", "permits.js", "run_charts.js", "run_steps.js", "run.js", "size.js", "page.js"}
	room := maxBytes - head.Len()
	for _, name := range scripts {
		room -= len(embedded(name)) + 100
	}

	important, others := byImportance(results)
	listed, texts, err := fitting(results, append(important, others...), room/2)
	if err != nil {
		return err
	}
	// The packed texts can have megabytes, so they are joined only once. A growing buffer would copy them repeatedly.
	parts := [][]byte{head.Bytes()}
	add := func(id string, text []byte) {
		parts = append(parts, fmt.Appendf(nil, "<script type=\"text/plain\" id=%q>", id), text, []byte("</script>\n"))
		room -= len(text) + 100
	}
	add("results", texts.results)
	add("derived", texts.derived)

	places := map[*result.Result]int{}
	for i, r := range listed {
		places[r] = i + 1
	}
	about, err := aboutJSON(results, listed, places)
	if err != nil {
		return err
	}
	// The "about" element is written after the histories, so its room is reserved now.
	room -= len(about)

	for _, r := range withTimelines(listed, important) {
		if places[r] == 0 {
			continue
		}
		text, err := packedTimeline(r, openHistory, room)
		if err != nil {
			return err
		}
		if text != nil && len(text)+100 < room {
			add(fmt.Sprintf("history-%d", places[r]), text)
		}
	}

	var tail bytes.Buffer
	fmt.Fprintf(&tail, "<script type=\"application/json\" id=\"about\">%s</script>\n", about)
	fmt.Fprintf(&tail, "<!-- uPlot:\n%s-->\n", embedded("uplot/LICENSE"))
	for _, name := range scripts {
		fmt.Fprintf(&tail, "<script>%s</script>\n", embedded(name))
	}
	_, err = w.Write(slices.Concat(append(parts, tail.Bytes())...))
	return err
}

// maxComparisonBytes bounds the text of a page's comparisons, which leaves most room for the results.
const maxComparisonBytes = maxBytes / 20

// aboutJSON returns the JSON of the page's "about" element. It has the data that the scripts need besides the
// results and their timelines, such as headlines and comparisons.
func aboutJSON(results, listed []*result.Result, places map[*result.Result]int) ([]byte, error) {
	comparisons, err := fittingJSON(report.Comparisons(results), maxComparisonBytes)
	if err != nil {
		return nil, err
	}
	allEntries := entriesOf(results, places)
	shownEntries, err := fittingJSON(allEntries, maxEntryBytes)
	if err != nil {
		return nil, err
	}
	notPassed := 0
	for _, r := range results {
		if r.Verdict != check.Passed && !triage.IsOnlyStopped(r) {
			notPassed++
		}
	}
	heads, err := newOverview(results, listed, places)
	if err != nil {
		return nil, err
	}
	return json.Marshal(map[string]any{
		"invariants": invariants(), "comparisons": comparisons,
		"results": len(results), "not_passed": notPassed, "overview": heads,
		"only_stopped": placesOf(listed, triage.IsOnlyStopped),
		"entries":      shownEntries, "omitted_entries": len(allEntries) - len(shownEntries),
	})
}

// fittingJSON encodes those items that fit into room bytes.
func fittingJSON[T any](items []T, room int) (texts []json.RawMessage, err error) {
	for _, item := range items {
		text, err := json.Marshal(item)
		if err != nil {
			return nil, err
		}
		if len(text) <= room {
			texts = append(texts, text)
			room -= len(text)
		}
	}
	return texts, nil
}

// invariants returns what each invariant means.
func invariants() map[string]string {
	all := map[string]string{}
	for _, m := range scenario.Invariants() {
		all[string(m.Invariant)] = m.Means
	}
	return all
}

// byImportance splits the results into those that should get a timeline, most important first, and the others. The
// important ones are in this order: the first run of each distinct failure or known bug (see [triage.Entry]), the
// runs that repeat a failure, the first run of each file, and the first run of each further profile. Within the
// last two kinds, runs with few searches come first, so that more of them fit. If a file's first run has passed, it
// ranks as the first run of that file, even if it has reproduced a new known bug.
func byImportance(results []*result.Result) (important, others []*result.Result) {
	var bugs, repeated, first, furtherProfiles []*result.Result
	seenProfiles, seenEntries := map[string][]string{}, triage.Seen{}
	for _, r := range results {
		// Runs with the same key count as runs of one file. The key includes the number of warnings, so that a seed
		// with more or fewer warnings than the file's earlier seeds is treated like the first run of another file.
		key := fmt.Sprint(r.File, r.Compared, " ", len(r.Warnings))
		beginsEntry := seenEntries.Add(r) != nil
		isNewProfile := !slices.Contains(seenProfiles[key], r.Profile)
		switch {
		case r.Verdict != check.Passed && (beginsEntry || triage.StandsAlone(r)):
			important = append(important, r)
		case r.Verdict != check.Passed:
			repeated = append(repeated, r)
		case seenProfiles[key] == nil:
			first = append(first, r)
		case beginsEntry:
			bugs = append(bugs, r)
		case isNewProfile:
			furtherProfiles = append(furtherProfiles, r)
		default:
			others = append(others, r)
		}
		if isNewProfile {
			seenProfiles[key] = append(seenProfiles[key], r.Profile)
		}
	}
	slices.SortStableFunc(important, func(a, b *result.Result) int { return triage.CompareVerdicts(a.Verdict, b.Verdict) })
	bySearches := func(a, b *result.Result) int { return cmp.Compare(a.Searches.Sent, b.Searches.Sent) }
	slices.SortStableFunc(first, bySearches)
	slices.SortStableFunc(furtherProfiles, bySearches)
	return slices.Concat(important, bugs, repeated, first, furtherProfiles), others
}

// packedResults has the packed JSON of some results, and of their [derived] fields.
type packedResults struct{ results, derived []byte }

func packResults(listed []*result.Result) (texts packedResults, err error) {
	texts.results, err = packed(func(w io.Writer) error { return report.JSON(w, withoutViewed(listed)) })
	if err != nil {
		return packedResults{}, err
	}
	texts.derived, err = packedJSON(derivedOf(listed))
	return texts, err
}

// fitting returns the results that fit into room bytes, in their original order, and their packed JSON. sorted has
// the same results, most important first. fitting keeps halving that list until the rest fits.
func fitting(results, sorted []*result.Result, room int) (listed []*result.Result, texts packedResults, err error) {
	for n := len(results); ; n /= 2 {
		kept := map[*result.Result]bool{}
		for _, r := range sorted[:n] {
			kept[r] = true
		}
		listed = slices.DeleteFunc(slices.Clone(results), func(r *result.Result) bool { return !kept[r] })
		texts, err = packResults(listed)
		if err != nil || len(texts.results)+len(texts.derived) <= room || n == 0 {
			return listed, texts, err
		}
	}
}

// packed returns the output of write, compressed with gzip and encoded in base64.
func packed(write func(io.Writer) error) ([]byte, error) {
	var text bytes.Buffer
	letters := base64.NewEncoder(base64.StdEncoding, &text)
	zip := gzip.NewWriter(letters)
	if err := write(zip); err != nil {
		return nil, err
	}
	if err := zip.Close(); err != nil {
		return nil, err
	}
	if err := letters.Close(); err != nil {
		return nil, err
	}
	return text.Bytes(), nil
}
