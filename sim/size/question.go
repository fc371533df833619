package size

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// Options say what to compare.
type Options struct {
	Set     []string // assignments like those of [scenario.Read], with one or more values, separated by commas
	Goals   []string // such as dashboards.throttled < 2%
	Seed    uint64   // of the first run
	Runs    int      // of each line
	Down    string   // a data node that is down all the time, or ""
	Profile string   // "": the file's
	// Sample allows fewer runs of a long trace, or only its busiest period. The answer says so.
	Sample bool
}

// Question is a scenario with the values to compare.
type Question struct {
	ignored result.Result // has a warning for each key that the model ignores

	options Options
	path    string
	file    *scenario.File // with the first value of each assignment
	axes    []axis
	goals   []goal
	lines   []line // the last has no limit

	count     *count    // of file
	own       *Question // about the subjects' own limits, if this one limits other groups
	ownLimit  bool      // this is such a question
	highest   bool      // the largest limit is wanted; known once the line without a limit has run
	floor     *line     // the choice with all nodes up, under [Options].Down
	bisect    bool      // the axes are node limits without values
	enforcing []string  // assignments without which the limits would not apply
	remarks   []string
	sample    sample
}

// axis is an assignment with several values.
type axis struct {
	path   string
	values []string
	limit  bool // it is a limit of a group
}

// maxLines bounds the combinations of values.
const maxLines = 1000

// Read reads a file and checks the options. The error has all mistakes; those of the file and
// of the assignments are of type [scenario.Faults].
func Read(path string, o Options) (*Question, error) {
	q := &Question{options: o, path: path}
	plain, err := scenario.Read(path)
	if err != nil {
		return nil, err
	}
	if err := plain.RequireLocal("size does not model remote clusters: remove them, or compare limits with wlmsim run --set"); err != nil {
		return nil, err
	}
	var first []string
	var all []axis
	for _, set := range o.Set {
		a := axisOf(set)
		all, first = append(all, a), append(first, a.path+"="+a.values[0])
		if len(a.values) > 1 || a.limit {
			q.axes = append(q.axes, a)
		}
	}
	var faults scenario.Faults
	try := func(set []string) *scenario.File {
		f, err := plain.Set(set...)
		if err == nil {
			q.ignored.Warn(engines.Size.Ignored(f, "")...)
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
	for i, a := range all { // each value with the first ones of the others
		for _, value := range a.values[1:] {
			set := slices.Clone(first)
			set[i] = a.path + "=" + value
			try(set)
		}
	}
	q.count = countOf(q.profiled(cmp.Or(q.file, plain)), o.Seed, o.Down)
	err = errors.Join(q.readGoals(cmp.Or(q.file, plain)), q.checkDown(cmp.Or(q.file, plain)))
	if len(faults) > 0 {
		return nil, errors.Join(faults, err)
	}
	if err != nil {
		return nil, err
	}
	own := *q
	if err := q.prepare(); err != nil {
		return q, err
	}
	own.ownLimit = true
	if q.bisect && slices.ContainsFunc(q.goals, goal.protects) && slices.ContainsFunc(q.goals, goal.needsPermits) && own.prepare() == nil {
		q.own = &own
	}
	return q, nil
}

// prepare makes the lines. It fails if no limit could affect the goals.
func (q *Question) prepare() error {
	if err := q.checkGoalsHaveSearches(); err != nil {
		return err
	}
	q.chooseBisectedGroups()
	if err := q.enforce(); err != nil {
		return err
	}
	if err := q.makeLines(); err != nil {
		return err
	}
	q.sample = q.sampleFor(lineBudget, q.options.Runs)
	if len(q.goals) > 0 && len(q.lines) > 1 && !slices.ContainsFunc(q.lines, func(l line) bool { return l.inert == nil && !l.Free }) {
		return q.lines[0].inert
	}
	return q.checkWork()
}

// profiled returns a filled copy of a file, with the profile of the options.
func (q *Question) profiled(f *scenario.File) *scenario.File {
	if q.options.Profile != "" {
		f = f.For(q.options.Profile)
	}
	return f.Filled()
}

// newLine returns the line with a value for each axis.
func (q *Question) newLine(values []string) (l line, err error) {
	l.Values = values
	for i, a := range q.axes {
		l.set = append(l.set, a.path+"="+values[i])
	}
	if l.file, err = q.file.Set(l.set...); err != nil {
		return l, err
	}
	f := q.profiled(l.file)
	l.inert = q.whyInert(f)
	return l, errors.Join(q.checkDown(f), checkProfile(f))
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

// readGoals reads the goals, which can be about the loads, groups and users of a file.
func (q *Question) readGoals(f *scenario.File) error {
	names := directoryOf(f, q.count)
	if len(f.Load) == 0 {
		return fmt.Errorf("%s has no load: add one to size a limit", q.path)
	}
	var faults []error
	for _, text := range q.options.Goals {
		g, err := parseGoal(text, &names)
		q.goals, faults = append(q.goals, g), append(faults, err)
	}
	return errors.Join(faults...)
}

// axisOf splits the values of an assignment at the commas outside of brackets and quotes.
func axisOf(set string) axis {
	path, text, _ := strings.Cut(set, "=")
	shared := strings.HasSuffix(path, ".shared_limit")
	a := axis{path: path, limit: shared || strings.HasSuffix(path, ".node_limit")}
	depth, from, quote := 0, 0, rune(0)
	for i, c := range text {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		case c == ',' && depth == 0:
			a.values = append(a.values, strings.TrimSpace(text[from:i]))
			from = i + 1
		}
	}
	a.values = append(a.values, strings.TrimSpace(text[from:]))
	if a.limit {
		slices.SortStableFunc(a.values, func(x, y string) int { return cmp.Compare(limitOf(x, shared), limitOf(y, shared)) })
	}
	a.values = slices.Compact(a.values)
	return a
}

// limitOf returns a limit as a number. Without a node_limit more searches run, but without a
// shared_limit fewer do, since that adds to the other.
func limitOf(value string, shared bool) uint64 {
	n, err := strconv.ParseUint(value, 10, 32)
	if err != nil && !shared {
		return 1 << 32
	}
	return n
}

// makeLines makes a line for each combination of values, the lowest limits first, and one
// without a limit.
func (q *Question) makeLines() error {
	count := 1
	for _, a := range q.axes {
		if count *= len(a.values); count > maxLines {
			return fmt.Errorf("--set: more than %d combinations of values", maxLines)
		}
	}
	for n := range count {
		values := make([]string, len(q.axes))
		for i, a := range slices.Backward(q.axes) {
			values[i] = a.values[n%len(a.values)]
			n /= len(a.values)
		}
		l, err := q.newLine(values)
		if err != nil {
			return err
		}
		if !q.limits() || q.sized(&l) != nil {
			q.lines = append(q.lines, l)
		}
	}
	free := line{}
	free.Free = true
	for _, a := range q.axes {
		free.Values = append(free.Values, map[bool]string{true: "none"}[a.limit])
	}
	for i := range q.file.Groups {
		g := &q.file.Groups[i]
		if g.NodeLimit > 0 && q.asks(g) {
			free.set = append(free.set, "groups."+g.Name+".node_limit=none")
		}
		if g.SharedLimit > 0 && q.asks(g) {
			free.set = append(free.set, "groups."+g.Name+".shared_limit=none")
		}
	}
	var err error
	free.file, err = q.file.Set(free.set...)
	q.lines = append(q.lines, free)
	return err
}

// limits reports whether the question is about limits.
func (q *Question) limits() bool {
	return slices.ContainsFunc(q.axes, func(a axis) bool { return a.limit })
}

// asks reports whether the question is about the limit of a group: if about none, it is about
// those of all.
func (q *Question) asks(g *scenario.Group) bool {
	return !q.limits() || slices.ContainsFunc(q.axes, func(a axis) bool { return a.limit && q.groupOf(a) == g.Name })
}

// groupOf returns the group of a limit's axis, whose path has its name or its position.
func (q *Question) groupOf(a axis) string {
	name := strings.TrimPrefix(a.path[:strings.LastIndexByte(a.path, '.')], "groups.")
	named := slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool { return g.Name == name })
	if n, _ := strconv.Atoi(name); !named && n >= 1 && n <= len(q.file.Groups) {
		return q.file.Groups[n-1].Name
	}
	return name
}
