package releases

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// sampleScenario is short, and every release ships it.
const sampleScenario = "scenarios/lag/the-limit-holds-before-the-counters-exist.yaml"

// resultCommands has the wlmsim commands whose JSON output is stored for each release. The key is the stored file's
// name, without .json.
var resultCommands = map[string][]string{
	"run": {
		"run", sampleScenario, "scenarios/load/clients-that-give-up-return-their-permits.yaml",
		"--profile", "reviewed,submitted", "--format", "json",
	},
	"explore": {
		"explore", "scenarios/explore/a-limit-shrinks-while-a-search-is-admitted.yaml",
		"--profile", "reviewed", "--preemptions", "1", "--format", "json",
	},
}

// Record writes the test data of a release into the directory to, whose path must be absolute.
func Record(b Build, to string) error {
	if err := writeArchive(filepath.Join(to, "scenarios.zip"), filepath.Join(b.Checkout, "scenarios")); err != nil {
		return err
	}
	if err := b.recordResults(to); err != nil {
		return err
	}
	return b.recordData(to)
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

// contentLines returns the lines that are neither empty nor comments.
func contentLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}

// writeLines writes a sorted set of lines.
func writeLines(name string, lines []string) error {
	slices.Sort(lines)
	return writeFile(name, []byte(strings.Join(slices.Compact(lines), "\n")+"\n"))
}

func writeFile(name string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, content, 0o666))
}
