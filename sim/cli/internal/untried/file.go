package untried

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// fileKey identifies a scenario file. An edit makes it another file, because "steps.2" may then be another step.
type fileKey struct{ path, digest string }

func keyOf(r *result.Result) fileKey { return fileKey{replaycmd.PathKey(r.File), r.Digest} }

// file has the runs of one scenario file, under all seeds, profiles and --set values.
type file struct {
	runs            []*result.Result
	hasSeveralSeeds bool
	hasStoppedRun   bool
	tried           map[subject]bool // the answers of hasTried so far
}

func filesOf(results []*result.Result) map[fileKey]*file {
	files := map[fileKey]*file{}
	for _, r := range results {
		key := keyOf(r)
		if files[key] == nil {
			files[key] = &file{tried: map[subject]bool{}}
		}
		f := files[key]
		f.hasStoppedRun = f.hasStoppedRun || r.Incomplete
		// A file of version 1 can have both runs and an exploration. The exploration's seed is no seed of a run.
		if i := slices.IndexFunc(f.runs, isRun); i >= 0 && isRun(r) && r.Seed != f.runs[i].Seed {
			f.hasSeveralSeeds = true
		}
		f.runs = append(f.runs, r)
	}
	return files
}

func isRun(r *result.Result) bool { return r.Exploration == nil }

// hasTried reports whether any run of the file has tried s.
func (f *file) hasTried(s subject) bool {
	tried, known := f.tried[s]
	if !known {
		tried = slices.ContainsFunc(f.runs, s.wasTriedBy)
		f.tried[s] = tried
	}
	return tried
}

// subject identifies a step or an expectation in all runs of a file. It has no line number, which a comment changes.
type subject struct {
	name   string
	isStep bool
	// namesakes counts the earlier expectations with the same name, since a file can repeat an expression.
	namesakes int
}

func subjectOf(r *result.Result, u result.Untried) subject {
	if u.Check().EffectiveKind() == "" {
		return subject{name: u.Name, isStep: true}
	}
	isU := func(c result.Check) bool { return c.Line == u.Line && c.Verdict == check.NotChecked }
	return subject{name: u.Name, namesakes: max(0, slices.IndexFunc(checksNamed(r, u.Name), isU))}
}

func (s subject) wasTriedBy(r *result.Result) bool {
	switch {
	case !s.isStep:
		named := checksNamed(r, s.name)
		undecided := []check.Verdict{check.NotChecked, check.Inconclusive}
		return s.namesakes < len(named) && !slices.Contains(undecided, named[s.namesakes].Verdict)
	case r.Digest == "":
		// Release 0.20.0 stored only the steps that a run had not tried.
		isListed := slices.ContainsFunc(r.Untried, func(u result.Untried) bool { return u.Name == s.name })
		return isRun(r) && !r.Incomplete && !isListed
	}
	return slices.Contains(r.Tried, s.name)
}

// checksNamed returns those of a run's own checks that have a name.
func checksNamed(r *result.Result, name string) []result.Check {
	return slices.DeleteFunc(ownChecks(r), func(c result.Check) bool { return c.Name != name })
}
