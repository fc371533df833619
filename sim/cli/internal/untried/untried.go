package untried

import (
	"path"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// MayChange reports whether [Judge] can change a result, so that its verdict is not final before then.
func MayChange(r *result.Result) bool { return r.Verdict == check.Passed && len(r.Untried) > 0 }

// Judge makes each passed run inconclusive if it has a step or an expectation that no run of its file has tried. The
// results must be all those of a command. Judge returns the runs that it has changed.
func Judge(results []*result.Result) (changed []*result.Result) {
	files := map[string]*file{}
	for _, r := range results {
		// Clean the path, because the results of merged shards can spell the same file differently.
		name := path.Clean(r.File)
		if files[name] == nil {
			files[name] = &file{neverTried: map[subject]bool{}}
		}
		if r.Exploration == nil {
			files[name].runs = append(files[name].runs, r)
		}
	}

	for _, r := range results {
		if !MayChange(r) {
			continue
		}
		for _, u := range r.Untried {
			if files[path.Clean(r.File)].neverTries(u) {
				r.Add(result.Check{Result: u.Check()})
			}
		}
		if r.Verdict != check.Passed {
			changed = append(changed, r)
		}
	}
	return changed
}

// Reopen takes back what [Judge] has added to the results, so that they can be judged together with further runs.
func Reopen(results []*result.Result) {
	for _, r := range results {
		wasAdded := func(c result.Check) bool {
			return slices.ContainsFunc(r.Untried, func(u result.Untried) bool { return c.Result == u.Check() })
		}
		if slices.ContainsFunc(r.Checks, wasAdded) {
			own := slices.DeleteFunc(r.Checks, wasAdded)
			r.Checks, r.Verdict = nil, check.Passed
			r.Add(own...)
		}
	}
}

// subject identifies a step or an expectation in all runs of a file.
type subject struct {
	name string
	line int
}

// file has the runs of one scenario file, under all seeds, profiles and --set values.
type file struct {
	runs       []*result.Result
	neverTried map[subject]bool // the answers of neverTries so far
}

// neverTries reports whether the runs show that u is never tried. If the seed draws the file's times or nodes, one
// seed does not show that, since its faults may collide by chance.
func (f *file) neverTries(u result.Untried) bool {
	s := subject{u.Name, u.Line}
	never, known := f.neverTried[s]
	if !known {
		hasOtherSeed := slices.ContainsFunc(f.runs, func(r *result.Result) bool { return r.Seed != f.runs[0].Seed })
		wasTried := slices.ContainsFunc(f.runs, func(r *result.Result) bool { return mayHaveTried(r, u) })
		never = !wasTried && (hasOtherSeed || !u.Drawn)
		f.neverTried[s] = never
	}
	return never
}

func mayHaveTried(r *result.Result, u result.Untried) bool {
	if slices.ContainsFunc(r.Untried, func(own result.Untried) bool { return own.Name == u.Name && own.Line == u.Line }) {
		return false
	}
	// Every run of a file has all its steps, but a profile can have expectations of its own.
	isStep := u.Check().EffectiveKind() == ""
	return isStep || slices.ContainsFunc(r.Checks, func(c result.Check) bool { return c.Name == u.Name && c.Line == u.Line })
}
