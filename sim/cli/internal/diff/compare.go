package diff

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	width     = 120 // the width to aim for in a table's lines
	maxShown  = 10  // how many pairs get a table of differences, and how many items a list shows
	maxEvents = 3   // how many equal events are shown before the first difference
)

// storedResult is a result and its folder.
type storedResult struct {
	*result.Result
	folder string
	path   string // the result's File, in a spelling that is the same on every system
	values string // the directory name of the run's --set values if several were compared, or ""
}

// pair is the same run, or the same exploration, in both folders.
type pair struct{ a, b storedResult }

// Folders writes what differs between two folders of --out, or of a single run, and reports whether they are equal.
// It treats a as the earlier folder, and writes first what has become worse in b. If a timeout or a signal stopped
// a run, Folders compares the others, and then returns an error.
func Folders(w io.Writer, a, b string) (equal bool, err error) {
	first, err := read(w, a)
	if err != nil {
		return false, err
	}
	second, err := read(w, b)
	if err != nil {
		return false, err
	}

	pairs := match(first, second)
	if len(pairs) == 0 {
		return false, nothingInCommon(a, b, first, second)
	}
	alone := len(first) + len(second) - 2*len(pairs)
	pairs, deleted := withoutDeleted(w, pairs)
	if len(pairs) == 0 {
		return false, nothingInCommon(a, b, nil, nil)
	}
	alone += deleted
	pairs, stoppedErr := withoutStopped(pairs)
	if len(pairs) == 0 {
		return false, stoppedErr
	}

	s := summarize(a, b, pairs, second)
	s.alone, s.hasStopped = alone, stoppedErr != nil
	for _, p := range s.differing[:min(len(s.differing), maxShown)] {
		searches, divergence, err := p.divergence()
		if err != nil {
			return false, err
		}
		rows := [][]string{{"", a, b}}
		if p.a.Seed != p.b.Seed {
			rows = append(rows, row("seed", fmt.Sprint(p.a.Seed), fmt.Sprint(p.b.Seed)))
		}
		safetext.Printf(w, "%s  %s\n", s.title(p.b), p.seeds())
		for _, line := range columns.Lines(slices.Concat(rows, p.differences(), searches), width) {
			safetext.Printf(w, "%s\n", line)
		}
		fmt.Fprintf(w, "%s\n", divergence)
	}
	s.write(w)
	return len(s.differing) == 0 && alone == 0 && stoppedErr == nil, stoppedErr
}

// nothingInCommon explains why no result of folder a has a partner in folder b.
func nothingInCommon(a, b string, first, second []storedResult) error {
	for _, x := range first {
		i := slices.IndexFunc(second, func(y storedResult) bool { return x.path == y.path && x.values == y.values })
		if i >= 0 {
			return fmt.Errorf("the seeds differ: %s has seed %d in %s and seed %d in %s, and no seed is in both; "+
				"run both with the same --seeds", x.File, x.Seed, a, second[i].Seed, b)
		}
	}
	return fmt.Errorf("%s and %s have no scenario in common", a, b)
}

// withoutDeleted leaves out the pairs of deleted scenarios, and says so on w. It returns how many those are.
func withoutDeleted(w io.Writer, pairs []pair) (kept []pair, deleted int) {
	var files []string
	for _, p := range pairs {
		if p.isDeleted() {
			files = append(files, p.a.File)
		} else {
			kept = append(kept, p)
		}
	}
	if files != nil {
		safetext.Printf(w, "left out %s of deleted scenarios, such as %s: a later command in one directory found that the file was gone",
			english.Count(len(files), "result"), files[0])
		fmt.Fprintln(w)
	}
	return kept, len(files)
}

// isDeleted reports whether the pair's scenario was deleted between the commands that wrote the two folders. If both
// results have the mark [campaign.Gone], the scenario may have been generated for its runs instead.
func (p *pair) isDeleted() bool {
	inA, inB := campaign.Gone.IsOn(p.a.folder), campaign.Gone.IsOn(p.b.folder)
	if inA && !inB {
		// Either the file has returned since, or the folders are given in the wrong order.
		_, err := os.Lstat(p.a.File)
		return err != nil
	}
	return inB && !inA
}

// withoutStopped returns the pairs in which both runs have finished, and an error that names the runs that a
// timeout or a signal has stopped. A stopped run cannot be compared, because its counts depend on the speed of its
// machine.
func withoutStopped(pairs []pair) (finished []pair, err error) {
	var stopped []string
	for _, p := range pairs {
		if p.a.Incomplete {
			stopped = append(stopped, p.a.folder)
		}
		if p.b.Incomplete && p.b.folder != p.a.folder {
			stopped = append(stopped, p.b.folder)
		}
		if !p.a.Incomplete && !p.b.Incomplete {
			finished = append(finished, p)
		}
	}
	if stopped == nil {
		return finished, nil
	}
	return finished, fmt.Errorf(
		"%s: incomplete, and a stopped run cannot be compared: run it again, with a longer --timeout if needed",
		shortList(stopped))
}

// read returns the results of a folder, sorted by file, profile and seed. It leaves out the outdated ones, and says so
// on w. The folder of a single run is read even if it is outdated, since the user has named it.
func read(w io.Writer, folder string) ([]storedResult, error) {
	plain, compared, err := campaign.Folders(folder)
	if err != nil {
		return nil, err
	}
	var dirs, outdated []string
	for _, dir := range slices.Concat(plain, compared) {
		if campaign.Outdated.IsOn(dir) {
			outdated = append(outdated, dir)
		} else {
			dirs = append(dirs, dir)
		}
	}
	const why = "a later command found that the scenario was edited or gone, or ended before it had repeated the run"
	switch {
	case dirs == nil && outdated != nil:
		return nil, fmt.Errorf("%s has only outdated results: %s; run the scenarios again", folder, why)
	case outdated != nil:
		safetext.Printf(w, "left out %s, such as %s: %s", english.Count(len(outdated), "outdated result"), outdated[0], why)
		fmt.Fprintln(w)
	case dirs == nil:
		dirs = []string{filepath.Clean(folder)}
	}

	var all []storedResult
	for _, dir := range dirs {
		path := filepath.Join(dir, campaign.ResultFile)
		f, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s is not a result directory written by --out: %w", folder, err)
		}
		results, err := report.Read(f)
		f.Close()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}

		values := ""
		if slices.Contains(compared, dir) {
			values = filepath.Base(filepath.Dir(dir))
		}
		for _, r := range results {
			all = append(all, storedResult{r, dir, replaycmd.PathKey(r.File), values})
		}
	}

	slices.SortStableFunc(all, func(a, b storedResult) int {
		return cmp.Or(
			strings.Compare(a.path, b.path),
			strings.Compare(a.Profile, b.Profile),
			cmp.Compare(a.Seed, b.Seed),
		)
	})
	return all, nil
}

// match pairs the results that have the same file, seed and --set values. Results of the same profile are paired
// first, and only the rest are paired across profiles. If each folder has only one result, those two are always
// paired.
func match(first, second []storedResult) (pairs []pair) {
	if len(first) == 1 && len(second) == 1 {
		return []pair{{first[0], second[0]}}
	}

	type input struct {
		path, values string
		seed         uint64
	}
	inputOf := func(r storedResult) input { return input{r.path, r.values, r.Seed} }
	unpaired := map[input][]storedResult{}
	for _, b := range second {
		unpaired[inputOf(b)] = append(unpaired[inputOf(b)], b)
	}

	for _, a := range first {
		pairs = append(pairs, pair{a: a})
	}
	lacksPartner := func(p pair) bool { return p.b.Result == nil }
	for _, anyProfile := range []bool{false, true} {
		for i, p := range pairs {
			candidates := unpaired[inputOf(p.a)]
			j := slices.IndexFunc(candidates, func(b storedResult) bool { return anyProfile || b.Profile == p.a.Profile })
			if j >= 0 && lacksPartner(p) {
				pairs[i].b = candidates[j]
				unpaired[inputOf(p.a)] = slices.Delete(candidates, j, j+1)
			}
		}
	}
	return slices.DeleteFunc(pairs, lacksPartner)
}

// seeds returns a text such as "seed 1", or "seeds 1 and 2".
func (p *pair) seeds() string {
	if p.a.Seed != p.b.Seed {
		return fmt.Sprintf("seeds %d and %d", p.a.Seed, p.b.Seed)
	}
	return fmt.Sprintf("seed %d", p.a.Seed)
}

// differs reports whether the results differ. Their seeds do not count, since those are inputs.
func (p *pair) differs() bool {
	return p.a.TraceHash != p.b.TraceHash || slices.ContainsFunc(p.differences(), isKnown)
}

// differences returns a row for each difference between the results, with three cells: a label, the value in a, and
// the value in b. It includes the metrics that only one of the results has recorded.
func (p *pair) differences() (rows [][]string) {
	add := func(what, a, b string) {
		if a != b {
			rows = append(rows, row(what, a, b))
		}
	}

	add("verdict", string(p.a.Verdict), string(p.b.Verdict))
	add("profile", p.a.Profile, p.b.Profile)
	compare(add, drawn(p.a), drawn(p.b))

	// Version 1 of the JSON format lacks some values. If a result was converted from it, those values are not
	// compared.
	migrated := p.a.Migrated || p.b.Migrated
	values := func(r storedResult) map[string]string {
		all := map[string]string{}
		for name, c := range checksOf(r) {
			switch {
			case c.Found == "" || migrated:
				all[name] = string(c.Verdict)
			case c.Verdict == check.Passed:
				all[name] = c.Found
			default:
				all[name] = c.Found + ", " + string(c.Verdict)
			}
		}
		return all
	}

	idle := result.IdleInvariants(p.a.Result, p.b.Result)
	compare(func(name, a, b string) {
		if idle[name] {
			// Skip an invariant that had nothing to check in one of the results, and found no problem in the other.
			// Earlier releases call an invariant with nothing to check "passed", so the verdicts could differ
			// although the runs do not.
			return
		}
		// A check that passed in one result and is missing from the other is not always a difference. Results in
		// format 1 spell expectations differently, and earlier releases have fewer invariants.
		passed := string(check.Passed)
		unmatchedPass := a == "" && b == passed || a == passed && b == ""
		if !unmatchedPass || p.a.Migrated == p.b.Migrated && !isInvariant(name) {
			add(name, a, b)
		}
	}, values(p.a), values(p.b))

	rows = append(rows, p.metrics(migrated)...)
	if !migrated {
		compare(add, counters(p.a), counters(p.b))
	}
	bothKnowViolations := !report.LacksViolations(p.a.Result) && !report.LacksViolations(p.b.Result)
	compare(add, outcomes(p.a, bothKnowViolations), outcomes(p.b, bothKnowViolations))
	return rows
}

// checksOf returns the checks of a result by the labels of their rows. A file can have the same expectation twice,
// so the second one's label ends in "(2)".
func checksOf(r storedResult) map[string]result.Check {
	all := map[string]result.Check{}
	occurrences := map[string]int{}
	for _, c := range r.Checks {
		occurrences[c.Name]++
		label := c.Name
		if n := occurrences[c.Name]; n > 1 {
			label = fmt.Sprintf("%s (%d)", c.Name, n)
		}
		all[label] = c
	}
	return all
}

func isInvariant(name string) bool {
	hasName := func(m scenario.Meaning) bool { return string(m.Invariant) == name }
	return slices.ContainsFunc(scenario.Invariants(), hasName)
}

func row(what, a, b string) []string { return []string{what, cmp.Or(a, "–"), cmp.Or(b, "–")} }

// compare calls add for each name in either map, in sorted order, with both values. A missing value is the zero
// value. It is up to add to skip equal values.
func compare[V any](add func(name string, a, b V), a, b map[string]V) {
	both := maps.Clone(a)
	maps.Copy(both, b)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		add(name, a[name], b[name])
	}
}

// drawn returns the random times and nodes that a run's seed chose for its steps, by the labels of their rows.
func drawn(r storedResult) map[string]string {
	all := map[string]string{}
	for _, assignment := range r.Drawn {
		key, value, _ := strings.Cut(assignment, "=")
		all["drawn "+key] = value
	}
	return all
}

// outcomes returns how many schedules lead to each outcome of an exploration. withViolations also marks the
// outcomes that violate the expectation of a step.
func outcomes(r storedResult, withViolations bool) map[string]string {
	all := map[string]string{}
	if r.Exploration == nil {
		return all
	}
	for _, o := range r.Exploration.Outcomes {
		all[o.Observed.String()] = english.Count(o.Schedules, "schedule")
		if o.Forbidden {
			all[o.Observed.String()] += ", forbidden"
		}
		if withViolations && o.Violating > 0 {
			all[o.Observed.String()] += ", " + report.ViolationOf(&o)
		}
	}
	return all
}

// divergence compares the histories of two runs of the same seed. searches has a row for each search of a step whose
// response differs. divergence is a text with the first event at which the runs diverge, and the few events before it.
// Both are empty for explorations, for different seeds, and for equal histories.
func (p *pair) divergence() (searches [][]string, divergence string, err error) {
	if p.a.Exploration != nil || p.a.Seed != p.b.Seed || p.a.TraceHash == p.b.TraceHash {
		return nil, "", nil
	}

	var events [2][]history.Event
	for i, r := range []storedResult{p.a, p.b} {
		f, err := os.Open(filepath.Join(r.folder, campaign.HistoryFile))
		if err != nil {
			return nil, "", err
		}
		_, events[i], err = history.Read(f)
		f.Close()
		if err != nil {
			return nil, "", fmt.Errorf("%s: %w", f.Name(), err)
		}
	}

	compare(func(search string, x, y []int) {
		// If exactly one result is in version 1 of the JSON format, skip a search that only one run has. That
		// version gives other names to searches without an id, so it may be the same search.
		renamed := p.a.Migrated != p.b.Migrated && (x == nil || y == nil)
		if !slices.Equal(x, y) && !renamed {
			searches = append(searches, responseRows(search, x, y)...)
		}
	}, p.responses(p.a, events[0]), p.responses(p.b, events[1]))

	d := history.FirstDifference(events[0], events[1])
	if d == nil {
		return searches, "", nil
	}

	var b strings.Builder
	fmt.Fprintf(&b, "  the runs diverge at event %d:\n", d.Index+1)
	for _, e := range d.Before[max(0, len(d.Before)-maxEvents):] {
		safetext.Printf(&b, "    both    %s\n", p.words(&e, events[0]))
	}
	x, y := p.words(d.A, events[0]), p.words(d.B, events[1])
	if x == y {
		x, y = p.named(d.A).String(), p.named(d.B).String()
	}
	safetext.Printf(&b, "    first   %s\n", x)
	safetext.Printf(&b, "    second  %s\n", y)
	return searches, b.String(), nil
}

// words describes an event of a run in words. A nil event stands for the end of the run.
func (p *pair) words(e *history.Event, run []history.Event) string {
	if e == nil {
		return "(end of run)"
	}
	named := p.named(e)
	asksOwner := func(o history.Event) bool { return o.Kind == string(probe.SharedAsk) && o.Bucket == e.Bucket }
	if slices.ContainsFunc(run, asksOwner) {
		// Leave out the permit count of a shared bucket, because only the bucket's owner knows it. An event without
		// a limit is described without a count.
		named.Limit = 0
	}
	parts := []string{e.At.Round(time.Microsecond).String(), e.Node, e.Search, cmp.Or(named.Words(), e.Kind)}
	return strings.Join(slices.DeleteFunc(parts, func(t string) bool { return t == "" }), " ")
}

// named returns a copy of an event in which the IDs of groups are replaced by their names.
func (p *pair) named(e *history.Event) *history.Event {
	named := *e
	named.Group, named.Detail = cmp.Or(p.a.Names[e.Group], e.Group), cmp.Or(p.a.Names[e.Detail], e.Detail)
	return &named
}
