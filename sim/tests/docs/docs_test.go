// Package docs checks that the pages under docs name tests and scenarios that exist.
package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// testNamePattern matches the name of a test or benchmark. After a package's name, as in fstest.TestFS, it is that of
// an ordinary function.
var testNamePattern = regexp.MustCompile(`(?:\b[a-z]+\.)?\b(?:Test|Benchmark)[A-Z]\w*`)

// javaBlockPattern matches a block of Java code, whose test names are OpenSearch's.
var javaBlockPattern = regexp.MustCompile("(?s)```java.*?```")

// scenarioPathPattern matches the path of a scenario in the repository.
var scenarioPathPattern = regexp.MustCompile(`\b(?:scenarios|sim|internal)/[\w/.-]*\.yaml\b`)

// missingTests returns the test names on a page that are defined neither in tests nor on the page itself.
func missingTests(page string, tests map[string]bool) []string {
	var notFound []string
	for _, name := range testNamePattern.FindAllString(page, -1) {
		exists := tests[name] || strings.Contains(name, ".") || strings.Contains(page, "func "+name+"(")
		if !exists && !slices.Contains(notFound, name) {
			notFound = append(notFound, name)
		}
	}
	return notFound
}

// missingScenarios returns the scenario paths on a page that do not exist under root.
func missingScenarios(page, root string) []string {
	var notFound []string
	for _, path := range scenarioPathPattern.FindAllString(page, -1) {
		if _, err := os.Stat(filepath.Join(root, filepath.FromSlash(path))); err != nil && !slices.Contains(notFound, path) {
			notFound = append(notFound, path)
		}
	}
	return notFound
}

// testsBelow returns the names of all functions in the test files under root.
func testsBelow(t *testing.T, root string) map[string]bool {
	tests := map[string]bool{}
	require.NoError(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && path != root && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "bin") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil {
				tests[f.Name.Name] = true
			}
		}
		return nil
	}))
	return tests
}

// pagesBelow returns the Markdown files of a directory and its subdirectories.
func pagesBelow(t *testing.T, tree fs.FS, dir string) (pages []string) {
	require.NoError(t, fs.WalkDir(tree, dir, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			pages = append(pages, path)
		}
		return err
	}))
	require.NotEmpty(t, pages)
	return pages
}

func TestPagesNameOnlyExistingTestsAndScenarios(t *testing.T) {
	if testenv.Race() {
		t.Skip("slow")
	}
	tests := testsBelow(t, "../../..")
	tree := os.DirFS("../../..")
	for _, page := range append(pagesBelow(t, tree, "docs"), "CONTRIBUTING.md") {
		text, err := fs.ReadFile(tree, page)
		require.NoError(t, err)
		require.Empty(t, missingTests(javaBlockPattern.ReplaceAllString(string(text), ""), tests), page)
		require.Empty(t, missingScenarios(string(text), "../../.."), page)
	}
}

func TestUnknownTestNameIsReported(t *testing.T) {
	tests := testsBelow(t, ".")
	require.Equal(t, []string{"TestThatNobodyWrote", "BenchmarkOfNothing"},
		missingTests("`fstest.TestFS` TestPagesNameOnlyExistingTestsAndScenarios, TestThatNobodyWrote; TestThatNobodyWrote, BenchmarkOfNothing", tests))
}

func TestUnknownScenarioPathIsReported(t *testing.T) {
	require.Equal(t, []string{"scenarios/lag/none.yaml", "sim/tests/shipped/testdata/none.yaml"},
		missingScenarios("`scenarios/lag/none.yaml`, `sim/tests/shipped/testdata/none.yaml`, `scenarios/lag/a-stale-node-keeps-the-old-limit.yaml`; `scenarios/lag/none.yaml`", "../../.."))
}
