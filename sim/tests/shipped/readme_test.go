package shipped_test

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/golden"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The first line says what the file shows, and the rest fits
// on the same screen.
func TestEveryFileIsOneLesson(t *testing.T) {
	const maxAbout, maxLines = 140, 45
	sentenceEnds := regexp.MustCompile(`[.!?](\s|$)`)
	for _, path := range scenarioPaths(t) {
		t.Run(path, func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join(scenarioDir, path))
			require.NoError(t, err)
			require.True(t, strings.HasPrefix(string(text), "about: "), "the first line is about:")
			about := cachedScenario(t, path).About
			require.True(t, strings.HasSuffix(about, "."), about)
			require.Len(t, sentenceEnds.FindAllString(about, -1), 1, "one sentence: %s", about)
			require.LessOrEqual(t, utf8.RuneCountInString(about), maxAbout, about)
			require.LessOrEqual(t, strings.Count(string(text), "\n"), maxLines)
		})
	}
}

// table matches the table under the heading of a folder.
var table = regexp.MustCompile(`(?ms)^(## ([a-z0-9.]+): .*?^\| file \| about \|\n\|---\|---\|\n)((?:\|.*?\n)*)`)

// withTables returns the README with a row for each file in the table of its folder.
func withTables(readme string, about map[string]string) string {
	cell := func(file string) string { return strings.ReplaceAll(about[file], "|", `\|`) }
	return table.ReplaceAllStringFunc(readme, func(old string) string {
		m := table.FindStringSubmatch(old)
		rows := m[1]
		for _, file := range slices.Sorted(maps.Keys(about)) {
			if path.Dir(file) == m[2] {
				rows += fmt.Sprintf("| [%s](%s) | %s |\n", strings.TrimSuffix(path.Base(file), ".yaml"), file, cell(file))
			}
		}
		return rows
	})
}

// withRegressions replaces the end of the README by the tables of the catalog.
func withRegressions(readme string, about map[string]string, c catalog) string {
	const header = "| file | about | cause of the bug | fix |\n"
	readme, _, _ = strings.Cut(readme, header)
	readme += header + "|---|---|---|---|\n"
	for _, r := range c.Regressions {
		if r.Fix != "" {
			r.Fix = "`" + r.Fix + "`"
		}
		readme += fmt.Sprintf("| [%s](%s) | %s | %s | %s |\n", r.File, r.path(), about[r.path()], r.Cause, r.Fix)
	}
	readme += "\nThese switch values also differ from profile `reviewed`, but have no regression file:\n\n"
	readme += "| switch | reason |\n|---|---|\n"
	for _, name := range c.variants() {
		readme += fmt.Sprintf("| `%s` | %s |\n", name, c.Variants[name])
	}
	return readme
}

// The README lists every file with its about:. After a change of one, make golden rewrites
// the tables and leaves the rest of the page as it is.
func TestTheReadmeListsEveryFile(t *testing.T) {
	about := map[string]string{}
	for _, path := range scenarioPaths(t) {
		about[path] = cachedScenario(t, path).About
	}
	page := filepath.Join(scenarioDir, "README.md")
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	want := withRegressions(withTables(string(text), about), about, readCatalog(t))
	golden.Check(t, page, want)
	for path := range about {
		require.Contains(t, want, "]("+path+")", "no table of its folder")
	}
}

func TestTablesAreWrittenFromTheFiles(t *testing.T) {
	const text = `# Scenarios

## lag: nodes behind

By hand.

| file | about |
|---|---|
| [gone](lag/gone.yaml) | It is gone. |

More by hand.

## load: clients

| file | about |
|---|---|

## regression: bugs
`
	got := withTables(text, map[string]string{"lag/b.yaml": "B.", "lag/a.yaml": "Name a|b.", "load/c.yaml": "C."})
	require.Equal(t, strings.NewReplacer(
		"| [gone](lag/gone.yaml) | It is gone. |\n", "| [a](lag/a.yaml) | Name a\\|b. |\n| [b](lag/b.yaml) | B. |\n",
		"|---|---|\n\n## regression", "|---|---|\n| [c](load/c.yaml) | C. |\n\n## regression",
	).Replace(text), got)
}

// The README's scenario passes as it is printed, and is part of the file that the README runs.
func TestReadmeScenarioPassesAndMatchesItsFile(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	require.NoError(t, err)
	_, example, _ := strings.Cut(string(readme), "```yaml\n")
	example, below, _ := strings.Cut(example, "```")
	f, err := scenario.Parse("README.yaml", []byte(example))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	requirePassed(t, r)
	require.Empty(t, r.Warnings)

	command := regexp.MustCompile(`wlmsim run scenarios/(\S+)`).FindStringSubmatch(below)
	require.NotNil(t, command)
	file, err := os.ReadFile(filepath.Join(scenarioDir, command[1]))
	require.NoError(t, err)
	comment := regexp.MustCompile(` +#.*`)
	require.Contains(t, comment.ReplaceAllString(string(file), ""), comment.ReplaceAllString(example, ""))
}
