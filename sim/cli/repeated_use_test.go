//go:build unix

package cli

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/report"
)

// A user works in one directory for a long time. After each command, the exit code and the verdicts must be those
// of the same command in a clean directory, which has the user's files and nothing else.
//
// These are the documented exceptions (see "Earlier output" in docs/reference/campaigns.md):
//
//  1. A shrunk file outside the command's own --out is a scenario. The clean directory gets those too.
//  2. --out keeps the results of earlier commands, and diff compares those too. So diff is given only directories
//     whose earlier results have all been replaced.
//  3. A directory with nothing but output runs that output. So the user never deletes the last scenario.
func TestUsedDirectoryGivesTheVerdictsOfACleanOne(t *testing.T) {
	testenv.Slow(t)
	for range testenv.Iterations(1, 30) {
		seed := testenv.Seed(t)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			u := &longUse{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), files: map[string]string{}}
			u.write("a.yaml", passingScenario)
			u.write("suite/b.yml", tinyRace)
			// Each round has every command, so that no seed misses one. The first has a failure, which is then fixed.
			u.write("c.yaml", failingScenario)
			u.check("run . --shrink --out report")
			u.write("c.yaml", passingScenario)
			for range testenv.Iterations(2, 8) {
				commands := []func(){u.run, u.run, u.explore, u.validate, u.diff, u.merge}
				for _, i := range u.random.Perm(len(commands)) {
					commands[i]()
					u.change()
				}
			}
		})
	}
}

// longUse is a user who keeps working in one directory.
type longUse struct {
	t      *testing.T
	random *rand.Rand
	dir    string
	files  map[string]string // the text of the user's own files, by path
	shrunk []string          // the paths that --shrink has printed
	outs   int               // how many new --out directories have been named
}

func (u *longUse) pick(choices ...string) string { return choices[u.random.IntN(len(choices))] }

func writeBelow(t *testing.T, dir, path, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o777))
	writeFiles(t, dir, map[string]string{path: text})
}

func (u *longUse) read(path string) string {
	text, err := os.ReadFile(filepath.Join(u.dir, path))
	require.NoError(u.t, err)
	return string(text)
}

func (u *longUse) write(path, text string) {
	u.t.Logf("write %s: %q", path, text)
	u.files[path] = text
	writeBelow(u.t, u.dir, path, text)
}

func (u *longUse) remove(path string) {
	u.t.Log("remove", path)
	delete(u.files, path)
	require.NoError(u.t, os.Remove(filepath.Join(u.dir, path)))
}

// change edits, fixes, adds, renames or deletes a scenario, or keeps a shrunk file in the suite.
func (u *longUse) change() {
	old := u.pick(slices.Sorted(maps.Keys(u.files))...)
	other := u.pick("a.yaml", "suite/b.yml", "c.yaml", "report/d.yaml", "suite/e.3.10.0/scenario.yaml")
	switch change := u.pick("edit", "fix", "fix", "add", "rename", "delete", "keep"); {
	case change == "fix":
		u.write(old, u.pick(passingScenario, tinyRace))
	case change == "add":
		u.write(other, u.pick(passingScenario, failingScenario, failingExploration))
	case change == "rename":
		text := u.files[old]
		u.remove(old)
		u.write(other, text)
	case change == "delete" && len(u.files) > 1:
		u.remove(old)
	case change == "keep" && len(u.shrunk) > 0:
		path := u.shrunk[0]
		u.shrunk = u.shrunk[1:]
		u.write("suite/"+filepath.Base(path), u.read(path))
		u.remove(path)
	default:
		u.write(old, u.pick(failingScenario, failingScenario, failingExploration, "expect: [1 =]\n"))
	}
}

func (u *longUse) newOut() string {
	u.outs++
	return fmt.Sprint(u.pick("", "report/"), "out", u.outs)
}

func (u *longUse) anyOut() string { return u.pick("report", "./report/", ".", u.newOut()) }

func (u *longUse) run() {
	u.check("run . --out " + u.anyOut() + u.pick("", " --shrink", " --set about=a --set seed=1,2", " --fail-on-warning"))
}

func (u *longUse) explore() { u.check("explore . --out " + u.anyOut() + u.pick("", " --shrink")) }

func (u *longUse) validate() { u.check("validate . --fail-on-warning") }

func (u *longUse) diff() {
	if !exact.Enabled { // Without exact seeds, two runs of one file can differ even in a clean directory.
		return
	}
	before, after := u.newOut(), u.newOut()
	u.check("run . --out "+before, "run . --out "+after, "run . --out "+before+u.pick("", " --set about=a"),
		"diff "+before+" "+after)
}

func (u *longUse) merge() {
	shard := "run . --seeds 1..2 --out " + u.anyOut() + " --shard "
	u.check(shard+"0/2", shard+"1/2", "merge 0.json 1.json")
}

// check runs each command line in the used directory, and in a clean one of its own. The clean directories of diff
// and merge get the results of the clean commands before them. The output of line N is saved as N.json.
func (u *longUse) check(lines ...string) {
	cleanResults := u.t.TempDir()
	for i, line := range lines {
		u.t.Log("wlmsim", line)
		args := strings.Fields(line)
		if args[0] == "run" || args[0] == "explore" {
			args = append(args, "--format=json", "--jobs=0")
		} else if args[0] == "merge" {
			args = append(args, "--format=json")
		}

		clean, cleanArgs := cleanResults, slices.Clone(args)
		out := ""
		if flag := slices.Index(args, "--out"); flag >= 0 {
			out = filepath.Clean(args[flag+1])
			cleanArgs[flag+1] = filepath.Join(cleanResults, out)
		}
		if args[1] == "." {
			clean = u.cleanCopy(out)
		}

		want, got := runIn(u.t, clean, nil, cleanArgs...), runIn(u.t, u.dir, nil, args...)
		require.Equal(u.t, want.code, got.code, "clean:\n%s\nused:\n%s", want.stderr, got.stderr)
		require.Equal(u.t, verdictsIn(u.t, want.stdout), verdictsIn(u.t, got.stdout), got.stderr)

		name := fmt.Sprint(i, ".json")
		writeFiles(u.t, cleanResults, map[string]string{name: want.stdout})
		writeFiles(u.t, u.dir, map[string]string{name: got.stdout})
		for line := range strings.Lines(got.stderr) {
			// For example: "saved: wlmsim run report/c.3.10.yaml --seed 0".
			words := strings.Fields(line)
			isShrunk := strings.HasPrefix(line, "shrunk: ") || strings.HasPrefix(line, "saved: ")
			if isShrunk && !slices.Contains(u.shrunk, words[3]) {
				u.shrunk = append(u.shrunk, words[3])
			}
		}
	}
}

// cleanCopy returns a new directory with the user's files, and the shrunk files that are not in out.
func (u *longUse) cleanCopy(out string) string {
	dir := u.t.TempDir()
	for path, text := range u.files {
		writeBelow(u.t, dir, path, text)
	}
	for _, path := range u.shrunk {
		if filepath.Dir(path) != out {
			writeBelow(u.t, dir, path, u.read(path))
		}
	}
	return dir
}

// verdictsIn returns a line for each result of a JSON report. It returns any other output as it is.
func verdictsIn(t *testing.T, output string) (verdicts []string) {
	if !strings.HasPrefix(output, "{") {
		return []string{output}
	}
	results, err := report.Read(strings.NewReader(output))
	require.NoError(t, err)
	for _, r := range results {
		verdicts = append(verdicts, fmt.Sprint(r.Repeat, ": ", r.Verdict))
	}
	return verdicts
}
