package shipped_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// regression describes a file in scenarios/regression.
type regression struct {
	File, Cause string
	Fix         string // the switch value that turns the bug off; "" for a bug of the simulator
}

// catalog is testdata/regressions.yml.
type catalog struct {
	Regressions []regression
	Variants    map[string]string // why a switch value is not a bug
}

func readCatalog(t *testing.T) (c catalog) {
	t.Helper()
	text, err := os.ReadFile("testdata/regressions.yml")
	require.NoError(t, err)
	require.NoError(t, yaml.UnmarshalWithOptions(text, &c, yaml.Strict()))
	return c
}

func (r regression) path() string { return "regression/" + r.File + ".yaml" }

func (c catalog) variants() []string { return slices.Sorted(maps.Keys(c.Variants)) }

func TestRegressionCatalogListsEveryFile(t *testing.T) {
	var listed []string
	for _, r := range readCatalog(t).Regressions {
		require.NotEmpty(t, r.Cause, r.File)
		listed = append(listed, r.path())
	}
	present, err := fs.Glob(os.DirFS(scenarioDir), "regression/*.yaml")
	require.NoError(t, err)
	require.ElementsMatch(t, present, listed)
}

// played runs or explores a file. It also returns a function that does so again, within the
// same bounds and with an assignment.
func played(t *testing.T, path string) (r *result.Result, again func(set string) *result.Result) {
	t.Helper()
	if readScenario(t, path).Explore == nil {
		return runScenario(t, path, ""), func(set string) *result.Result { return runScenario(t, path, "", set) }
	}
	r, options := explored(t, path, "")
	return r, func(set string) *result.Result {
		options.Set = []string{set}
		return exhausted(t, readScenario(t, path, set), options)
	}
}

// verdicts returns the names of the checks by their verdicts, and the overall verdict.
func verdicts(r *result.Result) (map[check.Verdict][]string, check.Verdict) {
	names := map[check.Verdict][]string{}
	for _, c := range r.Checks {
		names[c.Verdict] = append(names[c.Verdict], c.Name)
	}
	return names, r.Verdict
}

// Each file that turns on a known bug finds it: an invariant fails as expected, or the
// file's expectations show the bug. With the fix, no invariant fails. The files of the
// simulator's own bugs pass.
func TestRegressionsAreFoundAndFixed(t *testing.T) {
	for _, row := range testenv.Sample(readCatalog(t).Regressions) {
		t.Run(row.File, func(t *testing.T) {
			if row.Fix == "" && testing.Short() {
				t.Skip("make run plays this file")
			}
			t.Parallel()
			r, again := played(t, row.path())
			found, verdict := verdicts(r)
			require.Equal(t, check.Passed, verdict, found)
			f := readScenario(t, row.path())
			if row.Fix == "" {
				require.Empty(t, f.Switches, "if a switch turns the bug on, the column of the fix must have its other value")
				require.Empty(t, found[check.ExpectedFailure])
				return
			}
			fixed, verdict := verdicts(again("switches." + row.Fix))
			require.Empty(t, fixed[check.ExpectedFailure], "with %s", row.Fix)
			for _, m := range scenario.Invariants() {
				require.NotContains(t, fixed[check.Failed], string(m.Invariant), "with %s", row.Fix)
			}
			require.True(t, verdict != check.Passed || len(found[check.ExpectedFailure]) > 0, "the file does not notice that the bug is gone")
		})
	}
}

// difference is a switch that has another value in some profile than in reviewed.
type difference struct{ name, value, reviewed string }

// differences lists the differences of all profiles.
func differences(t *testing.T) (all []difference) {
	t.Helper()
	reviewed := profile(t, wlm.ProfileReviewed)
	for _, p := range wlm.ProfileNames() {
		s := profile(t, p)
		for _, name := range s.Names() {
			d := difference{name, s.Get(name), reviewed.Get(name)}
			if d.value != d.reviewed && !slices.Contains(all, d) {
				all = append(all, d)
			}
		}
	}
	return all
}

// bugSwitch is the switch that turns on the bug of a file, and the value that fixes it.
type bugSwitch struct{ name, value, fix string }

// bugSwitches lists the switches of the rows of the table.
func bugSwitches(t *testing.T, rows []regression) (all []bugSwitch) {
	t.Helper()
	for _, r := range rows {
		if r.Fix == "" {
			continue
		}
		name, fix, _ := strings.Cut(r.Fix, "=")
		all = append(all, bugSwitch{name, readScenario(t, r.path()).Switches[name], fix})
	}
	return all
}

// uncovered returns an error for each difference that is neither in a regression file nor
// a form, and for each form that is in a file or that no profile has.
func uncovered(all []difference, switches []bugSwitch, forms []string) (faults []string) {
	known := map[string]bool{}
	for _, d := range all {
		known[d.name+"="+d.value] = true
		there := slices.Contains(switches, bugSwitch{d.name, d.value, d.reviewed}) || slices.Contains(switches, bugSwitch{d.name, d.reviewed, d.value})
		if form := slices.Contains(forms, d.name+"="+d.value); !there && !form {
			faults = append(faults, fmt.Sprintf("%s=%s has no regression", d.name, d.value))
		} else if there && form {
			faults = append(faults, fmt.Sprintf("%s=%s has a regression, so it is no form", d.name, d.value))
		}
	}
	for _, form := range forms {
		if !known[form] {
			faults = append(faults, fmt.Sprintf("%s is a form that no profile has", form))
		}
	}
	return faults
}

// Each switch value in which a profile differs from reviewed has a regression file, either
// as the bug or as the fix, or the catalog explains why it is no bug.
func TestEverySwitchOfAProfileHasARegression(t *testing.T) {
	c := readCatalog(t)
	all, switches := differences(t), bugSwitches(t, c.Regressions)
	require.NotEmpty(t, all)
	require.Empty(t, uncovered(all, switches, c.variants()))
}

// Each switch value without a regression file is an error.
func TestASwitchWithoutARegressionIsNoticed(t *testing.T) {
	c := readCatalog(t)
	all, switches, named := differences(t), bugSwitches(t, c.Regressions), c.variants()
	for _, p := range switches {
		fewer := slices.DeleteFunc(slices.Clone(switches), func(q bugSwitch) bool { return q.name == p.name && q.value == p.value && q.fix == p.fix })
		require.NotEmpty(t, uncovered(all, fewer, named), "without %v", p)
	}
	more := append(slices.Clone(all), difference{"counters", "sharded", "safe"})
	require.Equal(t, []string{"counters=sharded has no regression"}, uncovered(more, switches, named))
	require.Len(t, uncovered(all, switches, nil), len(named))
	require.Equal(t, []string{"scroll=charged has a regression, so it is no form", "gone=x is a form that no profile has"},
		uncovered(all, switches, append(slices.Clone(named), "scroll=charged", "gone=x")))
}

func profile(t *testing.T, name string) wlm.Switches {
	t.Helper()
	s, err := wlm.SwitchesOf(name)
	require.NoError(t, err)
	return s
}
