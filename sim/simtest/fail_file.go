package simtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/explore/shrink"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// failFile is the file in which [Explore] saves a test's latest failure, as a shrunk scenario with its failing
// schedule. Later runs of the test explore that file first.
type failFile struct {
	path    string
	heading string // the first line, which identifies the scenario
}

var unsafe = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

func (o *Exploration) failFile(test string, f *scenario.File) failFile {
	name := unsafe.ReplaceAllString(test, "_")
	h := fnv.New32a()
	fmt.Fprintf(h, "%s\n%s", o.Profile, scenario.Print(f))
	dir := filepath.FromSlash(cmp.Or(o.Failures, DefaultFailures))
	return failFile{
		path:    filepath.Join(dir, name[:min(len(name), 100)]+".yaml"),
		heading: fmt.Sprintf("# test: %s, scenario %08x\n", strings.Join(strings.Fields(test), " "), h.Sum32()),
	}
}

// again explores the fail file, unless it is missing or belongs to another scenario. own is the test's current
// scenario. again returns a message if the saved failure recurs, or if go test is about to time out. It deletes
// the file if the failure no longer occurs, unless the exploration was inconclusive or was stopped after another
// failure.
func (x failFile) again(t TB, own *scenario.File, o explore.Options, failOnExpected bool) (*result.Result, string, error) {
	text, err := os.ReadFile(x.path)
	if errors.Is(err, os.ErrNotExist) || err == nil && !strings.HasPrefix(string(text), x.heading) {
		return nil, "", nil
	}
	f, failure, err := shrink.Read(x.path)
	if err != nil {
		return nil, "", fmt.Errorf("cannot read the file in which an earlier run saved its failure; fix or delete it: %w", err)
	}
	// If an expectation failed, explore the test's own scenario instead of the saved one. Version 0.1.0 shrank the
	// scenario for such failures too, often so far that the expectation could never hold again.
	if failure.OfExpectation() {
		f = own
	}

	// Clear the options that say how the test's scenario was read. f already includes the profile and the changes
	// of Set.
	o.Profile, o.Path, o.Set = "", "", nil
	// Use stopAfterFailure too, because shrink.Again stops only at the saved failure, and f may now fail in
	// another way.
	o, end := stopAfterFailure(f, o, failOnExpected)
	r, found, err := shrink.Again(f, failure, o)
	switch {
	case timedOut(err):
		return r, fmt.Sprintf("%s\n\twhile exploring the failure that an earlier run saved in %s, %s",
			reportWithSteps(r, failOnExpected), x.path, timeoutAdvice), nil
	case err != nil:
		return nil, "", fmt.Errorf("%s: %w", x.path, err)
	case found.Check != "":
		small := shrink.Shrunk{File: f, Failure: found}
		return r, fmt.Sprintf("%s\n\tAn earlier run of the test saved this failure in %s, and it still occurs.%s",
			reportWithSteps(r, failOnExpected), x.path, x.advice(&small)), nil
	case r.Verdict != check.Inconclusive && !end.stopped:
		logf(t, "the failure that an earlier run saved in %s no longer occurs, so that file was deleted", x.path)
		return nil, "", os.Remove(x.path)
	}
	return nil, "", nil // Keep the file. Its failure may be in a schedule that was not executed.
}

// write saves the text of a scenario in the fail file, below its heading.
func (x failFile) write(text []byte) error {
	if err := os.MkdirAll(filepath.Dir(x.path), 0o777); err != nil {
		return err
	}
	return os.WriteFile(x.path, append([]byte(x.heading), text...), 0o666)
}

// keep shrinks the failure in r, saves it in the fail file, and returns a message with the file's path. If ctx
// ends first, because go test is about to time out, it writes the failure as it was found.
func (x failFile) keep(ctx context.Context, f *scenario.File, r *result.Result, limit time.Duration) string {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var small *shrink.Shrunk
	var err error
	if ctx.Err() == nil {
		small, err = shrink.Explore(limited, f, r)
	}
	isLate := ctx.Err() != nil
	if isLate {
		small, err = unshrunk(f, r)
	}
	// There is nothing to save if no single schedule shows the failure, as when an outcome that should be possible
	// has never occurred.
	if errors.Is(err, shrink.ErrNothing) {
		return ""
	}
	if err == nil {
		err = x.write(small.Text(x.path))
	}
	if err != nil {
		return fmt.Sprintf("\n\tthe failure could not be saved: %v", err)
	}

	saved := "The smallest failing scenario that was found is saved in"
	switch {
	case isLate:
		saved = "No time was left to shrink the scenario, so it is saved unchanged in"
	case small.Whole:
		saved = "The scenario and its failing schedule are saved in"
	}
	return fmt.Sprintf("\n\t%s %s.%s", saved, x.path, x.advice(small))
}

// advice returns the lines that say what the fail file is for, and how to replay it.
func (x failFile) advice(saved *shrink.Shrunk) string {
	return "\n\tAs long as that file fails, the test explores only that file." +
		"\n\treplay that file without go test: " + saved.Repeat(x.path)
}

// unshrunk returns what to save if there is no time to shrink: the whole scenario f, and the first failed check in
// r that has a schedule. If no failed check has a schedule, it returns [shrink.ErrNothing].
func unshrunk(f *scenario.File, r *result.Result) (*shrink.Shrunk, error) {
	for _, c := range r.Checks {
		if c.Verdict != check.Failed || c.Schedule == "" {
			continue
		}
		schedule, err := explore.ParseSchedule(c.Schedule)
		failure := shrink.Failure{Check: c.Name, Message: c.Message, Schedule: schedule}
		return &shrink.Shrunk{File: f.For(r.Profile), Failure: failure, Whole: true}, err
	}
	return nil, shrink.ErrNothing
}
