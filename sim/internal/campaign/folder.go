package campaign

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Files in the folder of a run.
const (
	HistoryFile       = "history.jsonl"   // see package history
	SecondHistoryFile = "history-2.jsonl" // the second run's history, with --twice
	ResultFile        = "result.json"     // the result, in the format of run --format json
	// NoiseFile holds what the process of the run wrote before it crashed, or its goroutines when it hung.
	NoiseFile    = "stderr.txt"
	ScenarioFile = "scenario.yaml" // the unchanged file; the result's Repeat has the --set assignments
)

// Folder returns the directory for the files of one run. out is its parent, the directory that --out names.
func Folder(out string, r *result.Result) string {
	path := strings.TrimSuffix(filepath.ToSlash(filepath.Clean(r.File)), filepath.Ext(r.File))
	name := strings.NewReplacer("../", "up_", "/", "_", ":", "_").Replace(strings.TrimPrefix(path, "/"))
	return filepath.Join(out, fmt.Sprintf("%s.%s.%d", name, r.Profile, r.Seed))
}

// Keep saves a run in the given directory: its result, its history, the scenario file, and the trace files that the
// scenario's loads replay. It skips a trace file whose path is absolute or leads out of the scenario's directory.
// It removes the histories and the [NoiseFile] of an earlier run. A directory that [Folder] has named is also added
// to a list in its parent, by which wlmsim later tells the copy of the scenario from a user's own file.
func Keep(folder string, r *result.Result, f *scenario.File) error {
	inputs := InputsOf(r.File, f)
	// Find the history's permissions before it is removed.
	historyFile := outfile.At(filepath.Join(folder, HistoryFile)).NoWiderThan(inputs...)
	stale := []string{NoiseFile, SecondHistoryFile}
	// A result that has a hash but no events comes from a stopped worker, which has saved the history itself.
	if r.History != nil || r.TraceHash == "" {
		stale = append(stale, HistoryFile)
	}
	for _, name := range stale {
		// Usually there is no such file. If the folder is not writable, saving the run reports that.
		_ = outfile.At(filepath.Join(folder, name)).Remove()
	}

	// Try to save the result, the scenario and each trace file even if one of them fails. The history is saved only
	// if all of them succeed.
	resultErr := KeepResult(folder, r, inputs...)
	scenarioErr := keepScenario(folder, r, f)
	err := errors.Join(resultErr, scenarioErr)
	for i := range f.Load {
		if name := filepath.FromSlash(f.Load[i].Trace); name != "" && filepath.IsLocal(name) {
			original := filepath.Join(filepath.Dir(r.File), name)
			err = errors.Join(err, keepTrace(f, original, filepath.Join(folder, name)))
		}
	}
	if err != nil || r.History == nil {
		return err
	}
	return keepHistory(historyFile, r)
}

// InputsOf returns the path of the scenario file f, and the paths of its traces.
func InputsOf(path string, f *scenario.File) []string {
	paths := []string{path}
	for i := range f.Load {
		switch name := filepath.FromSlash(f.Load[i].Trace); {
		case filepath.IsAbs(name):
			paths = append(paths, name)
		case name != "":
			paths = append(paths, filepath.Join(filepath.Dir(path), name))
		}
	}
	return paths
}

// maxStoppedEvents is how many events are saved of a run that was interrupted or timed out. Such a run should end
// quickly, and writing a million events takes seconds.
const maxStoppedEvents = 100_000

// keepHistory writes a run's events. A worker that is killed meanwhile leaves no truncated history.
func keepHistory(to outfile.Destination, r *result.Result) error {
	header := r.History.Header(r.Name(), r.Seed, r.Profile)
	if r.Incomplete && header.Events > maxStoppedEvents {
		header.Dropped += uint64(header.Events - maxStoppedEvents)
		header.Events = maxStoppedEvents
	}
	return to.Fill(func(w io.Writer) error { return r.History.Write(w, header) })
}

// KeepResult saves only the result of a run, as after a change of its verdict. The file keeps its permissions, or
// gets none wider than those of the given inputs.
func KeepResult(folder string, r *result.Result, inputs ...string) error {
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return err
	}
	var text bytes.Buffer
	if err := report.JSON(&text, []*result.Result{r}); err != nil {
		return err
	}
	if err := outfile.ReplaceOrRemove(filepath.Join(folder, ResultFile), text.Bytes(), inputs...); err != nil {
		return err
	}
	return errors.Join(Outdated.remove(folder), Gone.remove(folder))
}

func keepScenario(folder string, r *result.Result, f *scenario.File) error {
	path := filepath.Join(folder, ScenarioFile)
	if filepath.Base(folder) != Folder("", r) {
		return copyFile(f.Open, r.File, outfile.At(path).NoWiderThan(r.File))
	}
	text, err := readFile(f.Open, r.File)
	if err != nil {
		return err
	}
	return outfile.Copy(path).Write(text, r.File)
}

func keepTrace(f *scenario.File, from, to string) error {
	text, err := readFile(f.Open, from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
		return err
	}
	return outfile.Trace(to).Write(text, from)
}

func copyFile(open func(string) (io.ReadCloser, error), from string, to outfile.Destination) error {
	text, err := readFile(open, from)
	if err != nil {
		return err
	}
	return to.Write(text)
}

func readFile(open func(string) (io.ReadCloser, error), path string) ([]byte, error) {
	source, err := open(path)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	return io.ReadAll(source)
}
