package releases

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Record writes the test data of a release, except api.zip, into a directory with an absolute path.
func Record(b Build, to string) error {
	for _, step := range []func(string) error{b.recordInterface, b.recordResults, b.recordSources, b.recordData} {
		if err := step(to); err != nil {
			return err
		}
	}
	return nil
}

func (b Build) recordInterface(to string) error {
	lines, err := b.describe()
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(to, "interface.txt"), lines)
}

func (b Build) recordResults(to string) error {
	for name, args := range resultCommands {
		out, err := b.output(args...)
		if err = errors.Join(err, writeFile(filepath.Join(to, "results", name+".json"), out)); err != nil {
			return err
		}
	}
	out := filepath.Join(to, "results", "out")
	_, err := b.output("run", sampleScenario, "--profile", "reviewed", "--out", out)
	return errors.Join(err, os.RemoveAll(filepath.Join(out, "index.html"))) // no command reads the page
}

func (b Build) recordSources(to string) error {
	checkout := os.DirFS(b.Checkout)
	keep := func(name, as string) error {
		text, err := fs.ReadFile(checkout, name)
		return errors.Join(err, writeFile(filepath.Join(to, as), text))
	}
	err := fs.WalkDir(checkout, "scenarios", func(name string, entry fs.DirEntry, err error) error {
		isDocOrCode := slices.Contains([]string{".md", ".go"}, path.Ext(name))
		if err != nil || entry.IsDir() || isDocOrCode || entry.Name() == "schema.json" {
			return err
		}
		return keep(name, name)
	})
	return errors.Join(err, keep("sim/simtest/example_test.go", "simtest/example_test.go"))
}

// writeLines writes a sorted set of lines.
func writeLines(name string, lines []string) error {
	slices.Sort(lines)
	return writeFile(name, []byte(strings.Join(slices.Compact(lines), "\n")+"\n"))
}

func writeFile(name string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, content, 0o666))
}
