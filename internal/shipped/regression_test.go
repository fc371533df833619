package shipped_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
	"github.com/wlmsim/wlmsim/wlm"
)

// regression is a row of the table in scenarios/README.md.
type regression struct {
	file, symptom, cause, fix, command, seen string
}

var (
	rowOfRegression = regexp.MustCompile(`(?m)^\| \[([a-z-]+)\]\(regression/([a-z-]+)\.yaml\) \|(.*)\|$`)
	fixBySwitch     = regexp.MustCompile("^`([a-z_]+=[a-z_]+)`$")
	commit          = regexp.MustCompile(`^[0-9a-f]{7}$`)
)

// switchFix returns the assignment that turns the bug off, or "" for a bug of the simulator,
// which a commit fixed.
func (r *regression) switchFix() string {
	if m := fixBySwitch.FindStringSubmatch(r.fix); m != nil {
		return "switches." + m[1]
	}
	return ""
}

// regressions parses the table and returns its errors. does has the command for each
// existing file: "run" or "explore".
func regressions(readme string, does map[string]string) (rows []regression, faults []string) {
	fault := func(format string, args ...any) { faults = append(faults, fmt.Sprintf(format, args...)) }
	known := map[string]bool{}
	for _, m := range rowOfRegression.FindAllStringSubmatch(readme, -1) {
		cells := strings.Split(m[3], "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if len(cells) != 5 || slices.Contains(cells, "") {
			fault("%s: a row has a file, a symptom, a cause, a fix, a command and a commit", m[1])
			continue
		}
		r := regression{m[2], cells[0], cells[1], cells[2], cells[3], cells[4]}
		if m[1] != r.file || known[r.file] {
			fault("%s: the row links to %s, which has another name or another row", m[1], r.file)
		}
		known[r.file] = true
		if r.switchFix() == "" && !commit.MatchString(r.fix) {
			fault("%s: the fix %q is neither a switch nor a commit", r.file, r.fix)
		}
		if !commit.MatchString(r.seen) {
			fault("%s: %q is no commit", r.file, r.seen)
		}
		switch want := fmt.Sprintf("`wlmsim %s scenarios/regression/%s.yaml`", does[r.file], r.file); {
		case does[r.file] == "":
			fault("%s: there is no such file", r.file)
		case r.command != want:
			fault("%s: the command is %s and not %s", r.file, want, r.command)
		}
		rows = append(rows, r)
	}
	for file := range does {
		if !known[file] {
			fault("%s: the file has no row", file)
		}
	}
	slices.Sort(faults)
	return rows, faults
}

// corpus returns the text of scenarios/README.md and the command for each file.
func corpus(t *testing.T) (readme string, does map[string]string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(folder, "README.md"))
	require.NoError(t, err)
	does = map[string]string{}
	for _, path := range files(t) {
		if name, ok := strings.CutPrefix(path, "regression/"); ok {
			name = strings.TrimSuffix(name, ".yaml")
			does[name] = "run"
			if read(t, path).Explore != nil {
				does[name] = "explore"
			}
		}
	}
	require.GreaterOrEqual(t, len(does), 14)
	return string(text), does
}

func TestTheTableOfRegressionsAgreesWithTheFiles(t *testing.T) {
	readme, does := corpus(t)
	rows, faults := regressions(readme, does)
	require.Empty(t, faults)
	require.Len(t, rows, len(does))
}

// Each kind of difference between the table and the files is an error.
func TestErrorsInTheRegressionTableAreNoticed(t *testing.T) {
	readme, does := corpus(t)
	const file = "a-comma-makes-two-users-one"
	row := rowOfRegression.FindString(readme[strings.Index(readme, "| ["+file+"]"):])
	require.NotEmpty(t, row)
	for _, edit := range []struct{ name, old, written, want string }{
		{"a row is missing", row + "\n", "", file + ": the file has no row"},
		{"a row is there twice", row, row + "\n" + row, file + ": the row links to " + file + ", which has another name or another row"},
		{"a row of a file that is gone", row, strings.ReplaceAll(row, file, "gone"), "gone: there is no such file"},
		{"another file's link", "[" + file + "]", "[x]", "x: the row links to " + file},
		{"another command", "`wlmsim explore scenarios/regression/" + file, "`wlmsim run scenarios/regression/" + file, file + ": the command is"},
		{"no switch", "`principal_join=escaped` | `wlmsim explore scenarios/regression/" + file, "escaping | `wlmsim explore scenarios/regression/" + file, file + `: the fix "escaping" is neither`},
		{"no commit", row, regexp.MustCompile(`[0-9a-f]{7} \|$`).ReplaceAllString(row, "yesterday |"), file + `: "yesterday" is no commit`},
		{"an empty cell", row, regexp.MustCompile(`yaml\) \| [^|]* \|`).ReplaceAllString(row, "yaml) | |"), file + ": a row has a file, a symptom"},
	} {
		wrong := strings.Replace(readme, edit.old, edit.written, 1)
		require.NotEqual(t, readme, wrong, edit.name)
		_, faults := regressions(wrong, does)
		require.Contains(t, strings.Join(faults, "\n"), edit.want, edit.name)
	}
}

// verdicts runs or explores a file and returns the names of the checks that did not
// pass by their verdicts, and the overall verdict. An exploration of one node
// has to be complete.
func verdicts(t *testing.T, file string, set ...string) (map[check.Verdict][]string, check.Verdict) {
	t.Helper()
	path := "regression/" + file + ".yaml"
	var verdict check.Verdict
	var all []result.Check
	if read(t, path).Explore == nil {
		r, err := world.Run(read(t, path, set...), world.Options{Path: "scenarios/" + path, Set: set})
		require.NoError(t, err)
		all, verdict = r.Checks, r.Verdict
	} else {
		r, err := explore.Run(read(t, path, set...), explore.Options{Path: "scenarios/" + path, Set: set})
		require.NoError(t, err)
		require.True(t, r.Exploration.Complete || r.Exploration.Drawn)
		all, verdict = r.Checks, r.Verdict
	}
	names := map[check.Verdict][]string{}
	for _, c := range all {
		names[c.Verdict] = append(names[c.Verdict], c.Name)
	}
	return names, verdict
}

// Each file that turns on a known bug finds it: an invariant fails as expected, or the
// file's expectations show the bug. With the fix, no invariant fails. The files of the
// simulator's own bugs pass.
func TestRegressionsAreFoundAndFixed(t *testing.T) {
	readme, does := corpus(t)
	rows, _ := regressions(readme, does)
	for _, row := range rows {
		t.Run(row.file, func(t *testing.T) {
			t.Parallel()
			found, verdict := verdicts(t, row.file)
			require.Equal(t, check.Passed, verdict, found)
			f := read(t, "regression/"+row.file+".yaml")
			if row.switchFix() == "" {
				require.Empty(t, f.Switches, "if a switch turns the bug on, the column of the fix must have its other value")
				require.Empty(t, found[check.ExpectedFailure])
				return
			}
			fixed, verdict := verdicts(t, row.file, row.switchFix())
			require.Empty(t, fixed[check.ExpectedFailure], "with %s", row.switchFix())
			for _, m := range scenario.Invariants() {
				require.NotContains(t, fixed[check.Failed], string(m.Invariant), "with %s", row.switchFix())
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
	for _, p := range wlm.Profiles() {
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
		if r.switchFix() == "" {
			continue
		}
		name, fix, _ := strings.Cut(strings.TrimPrefix(r.switchFix(), "switches."), "=")
		all = append(all, bugSwitch{name, read(t, "regression/"+r.file+".yaml").Switches[name], fix})
	}
	return all
}

var rowOfForm = regexp.MustCompile("(?m)^\\| `([a-z_]+=[a-z_]+)` \\| [^|]{40,} \\|$")

// forms returns the switch values that are different forms and not bugs.
func forms(readme string) (all []string) {
	for _, m := range rowOfForm.FindAllStringSubmatch(readme, -1) {
		all = append(all, m[1])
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
// as the bug or as the fix, or scenarios/README.md explains why it is no bug.
func TestEverySwitchOfAProfileHasARegression(t *testing.T) {
	readme, does := corpus(t)
	rows, _ := regressions(readme, does)
	all, switches := differences(t), bugSwitches(t, rows)
	require.Len(t, all, 18)
	require.Empty(t, uncovered(all, switches, forms(readme)))
}

// Each switch value without a regression file is an error.
func TestASwitchWithoutARegressionIsNoticed(t *testing.T) {
	readme, does := corpus(t)
	rows, _ := regressions(readme, does)
	all, switches, named := differences(t), bugSwitches(t, rows), forms(readme)
	for _, p := range switches {
		fewer := slices.DeleteFunc(slices.Clone(switches), func(q bugSwitch) bool { return q.name == p.name && q.value == p.value && q.fix == p.fix })
		require.NotEmpty(t, uncovered(all, fewer, named), "without %v", p)
	}
	more := append(slices.Clone(all), difference{"counters", "sharded", "safe"})
	require.Equal(t, []string{"counters=sharded has no regression"}, uncovered(more, switches, named))
	require.Equal(t, []string{"dimension_key=by_or_attribute has no regression", "gate=listener has no regression", "dimension_key=attribute has no regression"}, uncovered(all, switches, nil))
	require.Equal(t, []string{"scroll=charged has a regression, so it is no form", "gone=x is a form that no profile has"},
		uncovered(all, switches, append(slices.Clone(named), "scroll=charged", "gone=x")))
	require.Empty(t, forms("| `dimension_key=by` | |\n| `dimension_key=by` | so |\n"), "a form has a reason")
}

func profile(t *testing.T, name string) wlm.Switches {
	t.Helper()
	s, err := wlm.Profile(name)
	require.NoError(t, err)
	return s
}
