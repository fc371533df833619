package resultmerge

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Planned is a run that a command without --seeds intended to start. If the run gets no result, the JSON report
// lists it under not_run.
type Planned struct {
	Name string // the run's entry in not_run; see [RunName]
	// Command identifies the run. It is "" if an earlier release wrote the entry, or if the entry stands
	// for unknown runs, such as those of a truncated file.
	Command string
}

// RunName returns a run's entry in not_run. compared has the --set values that tell it from the other runs
// of its file. Runs with other seeds or flags have the same name.
func RunName(file, profile string, compared []string) string {
	return strings.Join(append([]string{path.Clean(file), profile}, compared...), " ")
}

// WithoutResult finds the planned runs that have no result among results. It returns their names, and their
// commands by name, for the fields NotRun and NotRunRepeat of a [report.Document]. A run is matched by its command
// or, if it has none, by its name.
func WithoutResult(runs []Planned, results []*result.Result) (names []string, commands map[string][]string) {
	ranByName, ranByCommand := map[string]bool{}, map[string]bool{}
	for _, r := range results {
		ranByName[replaycmd.PathKey(RunName(r.File, r.Profile, r.Compared))] = true
		ranByCommand[replaycmd.Identity(r)] = true
	}
	listed := map[string]bool{}
	commands = map[string][]string{}
	for _, run := range runs {
		if ranByCommand[replaycmd.Key(run.Command)] || (run.Command == "" && ranByName[replaycmd.PathKey(run.Name)]) {
			continue
		}
		if !listed[run.Name] {
			listed[run.Name] = true
			names = append(names, run.Name)
		}
		if run.Command != "" && !slices.Contains(commands[run.Name], run.Command) {
			commands[run.Name] = append(commands[run.Name], run.Command)
		}
	}
	return names, commands
}

// notRunOf returns the runs that a document lists as not run.
func notRunOf(d report.Document) (runs []Planned) {
	for _, name := range d.NotRun {
		if len(d.NotRunRepeat[name]) == 0 {
			runs = append(runs, Planned{Name: name})
		}
		for _, command := range d.NotRunRepeat[name] {
			runs = append(runs, Planned{name, command})
		}
	}
	return runs
}

func comparePlanned(a, b Planned) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Command, b.Command))
}
