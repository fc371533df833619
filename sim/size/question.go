package size

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// Options say what to compare.
type Options struct {
	Set     []string // Set has assignments like those of [scenario.Read], each with one or more comma-separated values.
	Goals   []string // Goals are written like dashboards.throttled < 2%.
	Seed    uint64   // Seed is the seed of the first run.
	Runs    int      // Runs is the number of seeds for each row of the result.
	Down    string   // Down names a data node or coordinator that is down throughout, or is "".
	Profile string   // Profile overrides the file's profile, unless it is "".
	// Sample allows fewer runs of a long trace, or only its busiest period. The answer says so.
	Sample bool
}

// Question is a scenario with its goals and the values to compare. It does not change after [Read].
type Question struct {
	path    string
	options Options
	file    *scenario.File // It has the first value of each assignment, and the overrides below.
	goals   goals
	users   userSource
	// usersMadeUp is true if wlmsim import made the users up, with or without --user-count.
	usersMadeUp bool
	count       *count // It counts the in-flight searches of the file's traces.
	sample      sample

	axes axes
	// bisect is true if the user listed no values. The axes are then node limits for the search to find.
	bisect bool
	// candidates has each combination of the listed values, and at its end one without a limit.
	candidates []candidate
	// ownLimits is set if this question limits other groups to protect a victim. It asks for the
	// victim's own limit instead, in case the victim needs no protection.
	ownLimits *Question

	overrides []override
	ignored   []result.Warning // The fast model ignores these keys of the file.
}

// Read reads a file and checks the options. The error has all mistakes; those of the file and
// of the assignments are of type [scenario.Faults].
func Read(path string, o Options) (*Question, error) {
	plain, err := scenario.Read(path)
	if err != nil {
		return nil, err
	}
	if err := plain.RequireLocal("size does not model remote clusters: remove them, or compare limits with wlmsim run --set"); err != nil {
		return nil, err
	}
	q := &Question{options: o, path: path}
	faults := q.readAssignments(plain)
	q.file = cmp.Or(q.file, plain) // The goals are checked even if an assignment is invalid.
	q.count = countOf(o.filled(q.file), o.Seed, o.Down)
	err = errors.Join(q.readGoals(), q.checkDown(q.file))
	if len(faults) > 0 {
		return nil, errors.Join(faults, err)
	}
	if err != nil {
		return nil, err
	}
	own := *q
	if err := q.prepare(q.goals.any(goal.protects)); err != nil {
		return q, err
	}
	if q.bisect && q.goals.any(goal.protects) && q.goals.any(goal.needsPermits) && own.prepare(false) == nil {
		q.ownLimits = &own
	}
	return q, nil
}

// readAssignments sets the file and the axes. It validates each value once, together with the first
// values of the other assignments.
func (q *Question) readAssignments(plain *scenario.File) (faults scenario.Faults) {
	var first []string
	var all []axis
	for _, set := range q.options.Set {
		a := parseAxis(set)
		all, first = append(all, a), append(first, a.path+"="+a.values[0])
		if len(a.values) > 1 || a.isLimit {
			q.axes = append(q.axes, a)
		}
	}
	try := func(set []string) *scenario.File {
		f, err := plain.Set(set...)
		if err == nil {
			q.ignored = append(q.ignored, engines.Size.Ignored(f, "")...)
		}
		found, _ := errors.AsType[scenario.Faults](err)
		for _, fault := range found {
			if !slices.Contains(faults, fault) {
				faults = append(faults, fault)
			}
		}
		return f
	}
	q.file = try(first)
	for i, a := range all {
		for _, value := range a.values[1:] {
			set := slices.Clone(first)
			set[i] = a.path + "=" + value
			try(set)
		}
	}
	return faults
}

// readGoals parses the goals, which can be about the file's loads, groups and users.
func (q *Question) readGoals() error {
	if len(q.file.Load) == 0 {
		return fmt.Errorf("%s has no load: add one to size a limit", q.path)
	}
	names := directoryOf(q.file, q.count)
	q.users, q.usersMadeUp = names.source, names.madeUp
	var errs []error
	for _, text := range q.options.Goals {
		g, err := parseGoal(text, &names)
		q.goals, errs = append(q.goals, g), append(errs, err)
	}
	return errors.Join(errs...)
}

// checkDown returns an error if the node that is down is neither a data node nor a coordinator.
func (q *Question) checkDown(f *scenario.File) error {
	f = f.Filled()
	if data := world.NodeNames(f)[f.Cluster.Managers:]; q.options.Down != "" && !slices.Contains(data, q.options.Down) {
		want := fmt.Sprintf("a data node in %s, d1 to d%d", q.path, f.Cluster.Data)
		if f.Cluster.Coordinators > 0 {
			want += fmt.Sprintf(", or a coordinator, c1 to c%d", f.Cluster.Coordinators)
		}
		return fmt.Errorf("--down %s: want %s", q.options.Down, want)
	}
	return nil
}

// prepare decides which groups to size, and lists the candidates. With protectVictims it prefers
// the groups that can harm the goals' searches. It fails if no limit could affect the goals.
func (q *Question) prepare(protectVictims bool) error {
	if err := cmp.Or(q.checkPolls(), q.checkGoalsHaveSearches()); err != nil {
		return err
	}
	q.chooseGroupsToBisect(protectVictims)
	if err := q.enforceLimits(); err != nil {
		return err
	}
	if err := q.listCandidates(); err != nil {
		return err
	}
	q.sample = q.sampleFor(candidateBudget, q.options.Runs)
	applies := func(c candidate) bool { return c.ineffective == nil && !c.Free }
	if len(q.goals) > 0 && len(q.candidates) > 1 && !slices.ContainsFunc(q.candidates, applies) {
		return q.candidates[0].ineffective
	}
	return q.checkWork()
}

// chooseGroupsToBisect gives a question that has goals, but no values to compare, an axis for the
// node_limit of each relevant group. The first of the tests below that selects any group decides.
func (q *Question) chooseGroupsToBisect(protectVictims bool) {
	compared := func(a axis) bool { return len(a.values) > 1 || a.isNodeLimit() }
	if len(q.goals) == 0 || slices.ContainsFunc(q.axes, compared) {
		return
	}
	for _, relevant := range []func(*scenario.Group) bool{
		func(g *scenario.Group) bool { return protectVictims && q.count.canProtect(g, q.goals) },
		func(g *scenario.Group) bool { return q.count.hasGoal(g.Name, q.goals) },
		func(g *scenario.Group) bool { return q.count.inGroup(g.Name, "").all > 0 },
		func(*scenario.Group) bool { return true }, // No search reaches a group, which a later check reports.
	} {
		var found axes
		for _, g := range q.file.Groups {
			if relevant(&g) {
				found = append(found, axis{path: "groups." + g.Name + ".node_limit", values: []string{"1"}, isLimit: true})
			}
		}
		if found != nil {
			q.axes, q.bisect = found, true
			return
		}
	}
}

// sizesGroup reports whether a group's limit is being sized. If no limit is varied, every group
// counts as sized.
func (q *Question) sizesGroup(name string) bool {
	return !q.axes.anyLimit() || slices.ContainsFunc(q.axes, func(a axis) bool { return a.isLimit && a.group(q.file) == name })
}

// limitedGroups returns the sized groups that have a limit in a candidate's file.
func (q *Question) limitedGroups(f *scenario.File) []scenario.Group {
	return slices.DeleteFunc(slices.Clone(f.Groups), func(g scenario.Group) bool {
		return !q.sizesGroup(g.Name) || g.NodeLimit <= 0 && g.SharedLimit <= 0
	})
}

// onlyNodeLimitsVary reports whether the candidates can be ordered by their node limits.
func (q *Question) onlyNodeLimitsVary() bool { return q.bisect || q.axes.oneNodeLimit() }

// imported returns what wlmsim import recorded in the file, which may be nothing.
func (q *Question) imported() *scenario.Imported {
	return cmp.Or(q.file.Imported, &scenario.Imported{})
}

// distortion returns the import's entry of a kind, or the zero value.
func (q *Question) distortion(kind scenario.DistortionKind) scenario.Distortion {
	for _, d := range q.imported().Distortions {
		if d.Kind == kind {
			return d
		}
	}
	return scenario.Distortion{}
}

// has reports whether the import recorded a distortion of a kind.
func (q *Question) has(kind scenario.DistortionKind) bool { return q.distortion(kind).Kind != "" }

// filled returns a copy of a file with its defaults filled in, under the profile of the options.
func (o *Options) filled(f *scenario.File) *scenario.File {
	if o.Profile != "" {
		f = f.For(o.Profile)
	}
	return f.Filled()
}
