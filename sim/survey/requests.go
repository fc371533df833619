package survey

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Requests are the searches of one or more logs, in order of time.
type Requests struct {
	// Malformed are the lines that were left out: the first of each kind, with a count.
	Malformed []string
	Users     int

	options     LogOptions
	searches    []searchlog.Search
	names       searchlog.Names
	shards      map[string]int // as logged, by index expression
	opaqueUsers bool
	fileNodes   bool              // whether each file was assumed to be a node
	replayed    []scenario.Traced // by the last call to Replay

	read, assumed, skipped, warnings []string // for the draft
}

// LogOptions say how to read logs.
type LogOptions struct {
	searchlog.Options
	KeepNames bool // users and roles do not become pseudonyms
	Users     int  // how many to assume if the logs name none: at least 1
}

// ReadRequests is [ReadLogs] for one file.
func ReadRequests(path string, keepNames bool) (*Requests, error) {
	return ReadLogs([]string{path}, LogOptions{KeepNames: keepNames})
}

// logFile is a log with at least one search.
type logFile struct {
	*searchlog.Log
	path string
}

// ReadLogs reads and merges slow logs, audit logs, Query Insights, nginx access logs or CSV files.
// Malformed lines are left out and counted. It fails if a value is ambiguous or no search is left.
func ReadLogs(paths []string, o LogOptions) (*Requests, error) {
	r := &Requests{options: o, shards: map[string]int{}}
	var files []logFile
	ignored := map[string]int{}
	for _, path := range paths {
		log, err := r.readLog(path)
		if err != nil {
			return nil, err
		}
		for reason, n := range log.Ignored {
			ignored[reason] += n
		}
		r.noteInvalid(log, path, len(paths) > 1)
		if len(log.Searches) == 0 {
			addLine(&r.skipped, "%s has no searches", path)
			continue
		}
		r.noteFormat(log)
		files = append(files, logFile{log, path})
	}
	for _, reason := range slices.Sorted(maps.Keys(ignored)) {
		addLine(&r.skipped, "%s: %s", counted(ignored[reason], "record"), reason)
	}
	if len(files) == 0 {
		return nil, errors.New(strings.Join(slices.Concat(r.skipped, r.Malformed), "; "))
	}
	return r, r.merge(files)
}

func (r *Requests) readLog(path string) (*searchlog.Log, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	log, err := searchlog.Read(file, r.options.Options, &r.names)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	log.Searches = slices.DeleteFunc(log.Searches, func(s searchlog.Search) bool {
		for part := range strings.SplitSeq(r.names.Text(s.Index), ",") {
			if !isSystemIndex(part) {
				return false
			}
		}
		log.Ignored["searches of system indices"]++
		return true
	})
	return log, nil
}

func (r *Requests) noteInvalid(log *searchlog.Log, path string, severalFiles bool) {
	prefix, invalid := "", 0
	if severalFiles {
		prefix = path + ": "
	}
	for _, v := range log.Invalid {
		addLine(&r.Malformed, "%sline %d: %s", prefix, v.Line, v.Message())
		invalid += v.Count
	}
	if invalid*100 > len(log.Searches) {
		addLine(&r.warnings, "%d of %d records of %s could not be read, so the load may be too low", invalid, invalid+len(log.Searches), filepath.Base(path))
	}
}

func (r *Requests) noteFormat(log *searchlog.Log) {
	addLine(&r.read, "%s: %s", log.Format, strings.Join(log.Fields, ", "))
	if log.Unused != nil {
		addLine(&r.skipped, "unused columns %q; map them with --field", log.Unused)
	}
	if log.Spread > 0 {
		addLine(&r.assumed, "times are truncated to %v, so searches are spread at random over that interval; if they arrived together, use --keep-times", scenario.Duration(log.Spread))
		addLine(&r.warnings, "a timestamp resolution of %v makes the throttled percentages approximate and hides bursts, such as a dashboard loading its panels", scenario.Duration(log.Spread))
	}
	if log.UnitAssumed {
		addLine(&r.warnings, "the durations have no unit and are assumed to be milliseconds; specify it with --duration-unit")
	}
	if log.MultiSearches > 0 {
		addLine(&r.warnings, "each _msearch counts as one search here, but each of its searches needs a permit")
	}
	switch log.Format {
	case searchlog.Insights:
		addLine(&r.warnings, "Query Insights keeps only the top N searches of each window, not the whole load, so a limit sized from it is too low")
	case searchlog.SlowLog:
		addLine(&r.assumed, "the slow log has every search, which needs a threshold of 0ms")
		const suspicious = 100 * time.Millisecond
		if !slices.ContainsFunc(log.Searches, func(s searchlog.Search) bool { return s.Duration < suspicious }) {
			addLine(&r.warnings, "a slow log has no search under %v: if its threshold hides the faster ones, the load is too low", suspicious)
		}
	}
}

func (r *Requests) merge(files []logFile) error {
	if err := r.compareFiles(files); err != nil {
		return err
	}
	var all [][]searchlog.Search
	for _, f := range files {
		all = append(all, f.Searches)
		r.opaqueUsers = r.opaqueUsers || f.OpaqueUsers
		maps.Copy(r.shards, f.Shards)
	}
	r.searches = slices.Concat(all...)
	searchlog.Sort(r.searches)
	users := map[searchlog.Name]bool{0: true}
	for i := range r.searches {
		users[r.searches[i].User] = true
	}
	r.Users = len(users) - 1
	if r.Length() > scenario.MaxTime {
		return fmt.Errorf("the searches span %.0f days, but a scenario is limited to a year: check the first and last timestamps, and --time-unit", r.Length().Hours()/24)
	}
	return nil
}

// compareFiles rejects files with the same searches, and takes simultaneous files that name no
// node for one node each.
func (r *Requests) compareFiles(files []logFile) error {
	simultaneous := len(files) > 1
	for i, a := range files {
		for _, b := range files[:i] {
			if a.duplicates(b) {
				return fmt.Errorf("%s and %s seem to record the same searches, which would count twice: import one of them", b.path, a.path)
			}
			simultaneous = simultaneous && a.overlaps(b) && a.Searches[0].Node == 0 && b.Searches[0].Node == 0
		}
	}
	if simultaneous {
		r.fileNodes = true
		addLine(&r.warnings, "each file is assumed to be the log of one coordinator, since they cover the same period; if not, concatenate them")
		for _, f := range files {
			for i := range f.Searches {
				f.Searches[i].Node = r.names.Of(f.path)
			}
		}
	}
	return nil
}

// overlaps reports whether two files share at least half of the shorter one's period.
func (a logFile) overlaps(b logFile) bool {
	startA, endA := a.Searches[0].Start, a.Searches[len(a.Searches)-1].Start
	startB, endB := b.Searches[0].Start, b.Searches[len(b.Searches)-1].Start
	return min(endA, endB)-max(startA, startB) >= min(endA-startA, endB-startB)/2
}

func (a logFile) duplicates(b logFile) bool {
	x, y := a.Searches[0], b.Searches[0]
	if a.Format != b.Format {
		return a.overlaps(b) && (x.Node == y.Node || x.Node == 0 || y.Node == 0)
	}
	// The text and JSON slow logs of a node can differ in their time zone.
	same := func(p, q searchlog.Search) bool {
		return p.Start-x.Start == q.Start-y.Start && p.Duration == q.Duration && p.Node == q.Node
	}
	return strings.TrimSuffix(a.path, ".gz") == strings.TrimSuffix(b.path, ".gz") ||
		x.Node != 0 && (x.Start-y.Start)%(15*time.Minute) == 0 && (x.Start-y.Start).Abs() <= 14*time.Hour && slices.EqualFunc(a.Searches, b.Searches, same)
}

// Length returns the time from the first search to the last.
func (r *Requests) Length() time.Duration { return r.searches[r.Len()-1].Start - r.searches[0].Start }

// Len returns the number of searches.
func (r *Requests) Len() int { return len(r.searches) }
