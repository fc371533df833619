package releases

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/cli"
)

// current is the build under test.
var current Build

// asCommand is set for the processes that the tests start, in which this binary acts as wlmsim.
const asCommand = "RELEASES_AS_WLMSIM"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		os.Exit(cli.Main(""))
	}
	if testenv.Race() { // the work is done by other processes
		return
	}
	var err error
	if current.Binary, err = os.Executable(); err != nil {
		log.Fatal(err)
	}
	if current.Checkout, err = filepath.Abs("../../.."); err != nil {
		log.Fatal(err)
	}
	testenv.UnsetFlagVariables()
	os.Setenv(asCommand, "1")
	os.Setenv("GOMAXPROCS", "1") // for the nodes, which mostly wait, and wake idle processors at a cost
	m.Run()
}

// forEachRelease runs a subtest for each release that has kept a file, with the absolute path of its test data.
func forEachRelease(t *testing.T, file string, test func(t *testing.T, dir string)) {
	paths, err := fs.Glob(os.DirFS(storedData(t, ".")), "*/"+file)
	require.NoError(t, err)
	require.Contains(t, paths, latestRelease(t)+"/"+file)
	for _, path := range paths {
		commit, _, _ := strings.Cut(path, "/")
		t.Run(commit, func(t *testing.T) { test(t, storedData(t, commit)) })
	}
}

func latestRelease(t *testing.T) (commit string) {
	lines := readLines(t, "versions.txt")
	return strings.Fields(lines[len(lines)-1])[0]
}

// storedData returns the absolute path of the directory with what a release stored.
func storedData(t *testing.T, commit string) string {
	testenv.NeedClone(t)
	dir, err := filepath.Abs(filepath.Join("testdata", "stored", commit))
	require.NoError(t, err)
	return dir
}

// restoreScenarios returns a temporary directory with scenarios/ as the release in dir shipped it.
func restoreScenarios(t *testing.T, dir string) string {
	archive, err := zip.OpenReader(filepath.Join(dir, "scenarios.zip"))
	require.NoError(t, err)
	defer archive.Close()
	checkout := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(checkout, "scenarios"), archive))
	return checkout
}

func readLines(t *testing.T, path ...string) []string {
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	require.NotEmpty(t, contentLines(string(text)))
	return contentLines(string(text))
}

// without returns the lines that are not among others.
func without(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}

func wlmsim(t *testing.T, args ...string) []byte {
	out, err := current.output(args...)
	require.NoError(t, err)
	return out
}

func TestScenariosAreValid(t *testing.T) {
	testenv.Slow(t)
	forEachRelease(t, "scenarios.zip", func(t *testing.T, dir string) {
		out, err := exec.Command(current.Binary, "validate", filepath.Join(restoreScenarios(t, dir), "scenarios")).CombinedOutput()
		require.NoError(t, err, "%s", out)
	})
}

// resultValues returns the values of each result, keyed by its replay command, since merge sorts.
func resultValues(document []byte) map[string]any {
	repeats, values := map[string]string{}, map[string]any{}
	walkJSON(document, func(path []string, value any) {
		if len(path) == 3 && path[2] == "repeat" {
			repeats[path[1]] = value.(string)
		}
	})
	walkJSON(document, func(path []string, value any) {
		if path[0] == "results" {
			values[repeats[path[1]]+": "+strings.Join(path[2:], ".")] = value
		}
	})
	return values
}

// currentField returns the name under which a value of format 1 is written now. Releases up to 0.19.0 wrote both.
var currentField = strings.NewReplacer(
	": scenario", ": about", ": virtual_seconds", ": simulated_seconds", ": latency_ms", ": searches.latency_ms",
	": schedules", ": exploration.schedules", ": complete", ": exploration.complete", ": outcomes", ": exploration.outcomes",
	": searches.completed", ": searches.served", ": searches.throttled", ": searches.refused",
	": searches.cancelled", ": searches.gave_up",
).Replace

func TestMergeKeepsEveryValue(t *testing.T) {
	testenv.Slow(t)
	renamed := map[any]string{"held": "passed", "broken": "failed", "undecided": "inconclusive"}
	forEachRelease(t, "results", func(t *testing.T, dir string) {
		for name := range resultCommands {
			path := filepath.Join(dir, "results", name+".json")
			stored, err := os.ReadFile(path)
			require.NoError(t, err)
			merged := wlmsim(t, "merge", "--format", "json", path)
			want, got := resultValues(stored), resultValues(merged)
			require.NotEmpty(t, want)
			for key, value := range want {
				message, _ := want[strings.TrimSuffix(key, "verdict")+"message"].(string)
				if strings.HasPrefix(message, "as the file says: ") {
					value = "expected failure"
				} else if verdict := renamed[value]; verdict != "" {
					value = verdict
				}
				now := cmp.Or(got[key], got[currentField(key)])
				// The current fields omit a zero. In format 2, strategy repeats exploration.drawn, and pruned is 0.
				isOmittedZero := currentField(key) != key && (value == false || value == json.Number("0"))
				isOfFormat1 := strings.HasSuffix(key, ": strategy") || strings.HasSuffix(key, ": pruned")
				isImplied := isOmittedZero || (isOfFormat1 && filepath.Base(dir) != "e61ace6")
				if now != nil || !isImplied {
					assert.Equal(t, value, now, key)
				}
			}

			again := filepath.Join(t.TempDir(), "merged.json")
			require.NoError(t, writeFile(again, append([]byte("\uFEFF"), merged...)))
			require.Equal(t, string(merged), string(wlmsim(t, "merge", "--format", "json", again)))
		}
	})
}

func TestDiffReadsOutDirectory(t *testing.T) {
	testenv.Slow(t)
	forEachRelease(t, "results", func(t *testing.T, dir string) {
		stored, now := filepath.Join(dir, "results", "out"), filepath.Join(t.TempDir(), "not a [pattern]")
		sample := sampleScenario
		if filepath.Base(dir) == "e61ace6" { // Its sample has another seed.
			sample = filepath.Join(restoreScenarios(t, dir), sampleScenario)
		}
		wlmsim(t, "run", sample, "--profile", "submitted", "--out", now)
		require.Equal(t, "no difference", string(bytes.TrimSpace(wlmsim(t, "diff", stored, stored))))
		require.Regexp(t, `(?s)profile +reviewed +submitted.*the runs diverge at event`, string(wlmsim(t, "diff", stored, now)))
	})
}

func TestDiffOmitsRespelledExpectations(t *testing.T) {
	dir := storedData(t, "e61ace6")
	now := t.TempDir()
	wlmsim(t, "run", filepath.Join(restoreScenarios(t, dir), sampleScenario), "--out", now)
	text := string(wlmsim(t, "diff", filepath.Join(dir, "results", "out"), now))
	require.Contains(t, text, "passed in both")
	require.NotRegexp(t, `passed +–|– +passed`, text)
}
