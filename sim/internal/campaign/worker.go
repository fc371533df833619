package campaign

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"

	"github.com/wlmsim/wlmsim/internal/memwatch"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

// workerMemory is the soft limit at which a worker starts to collect its garbage more often.
const workerMemory = "GOMEMLIMIT=" + memwatch.WorkerLimit

// outputLine is a line that a worker writes: a result, or the progress towards the next one.
type outputLine struct {
	result.Result
	progresstext.Update
}

// workerCommand returns the unstarted command that does a batch.
func (c *Config) workerCommand(b batch, out, journal string) *exec.Cmd {
	args := append(b.args(), "--format", "jsonl", "--jobs", "0", "--exit-with-parent")
	if out != "" {
		args = append(args, "--out", out)
	}
	if journal != "" {
		args = append(args, "--journal", journal)
	}

	worker := c.Start(args...)
	// Put the default memory limit first. The last value of a variable wins, so the user's own GOMEMLIMIT overrides
	// it.
	worker.Env = append([]string{workerMemory}, worker.Environ()...)
	worker.Env = append(worker.Env, "GOGC=800", fmt.Sprintf("GOMAXPROCS=%d", max(1, b.Processors)))
	if journal != "" {
		// Execute one schedule at a time, so that the journal holds the schedule that crashes the worker.
		worker.Env = append(worker.Env, "GOMAXPROCS=1")
	}
	return worker
}

// startWorker starts a worker for the scenario at path. The caller must read the lines until their channel
// is closed, and then wait for the worker.
func startWorker(worker *exec.Cmd, path string) (<-chan *outputLine, error) {
	stdout, err := worker.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := worker.Start(); err != nil {
		return nil, err
	}

	lines := make(chan *outputLine)
	go func() {
		defer close(lines)
		if err := readLines(stdout, path, lines); !errors.Is(err, io.EOF) {
			// Kill the worker, because its output is not the expected JSON. The caller's Wait reports how it has
			// ended.
			_ = worker.Process.Kill()
		}
	}()
	return lines, nil
}

// readLines decodes a worker's output up to the first error, which is [io.EOF] at a proper end.
func readLines(stdout io.Reader, path string, lines chan<- *outputLine) error {
	decoder := json.NewDecoder(stdout)
	for {
		line := &outputLine{}
		if err := decoder.Decode(line); err != nil {
			return err
		}

		// Restore the file's path. If it is not valid UTF-8, the JSON encoding has replaced some of its bytes.
		line.File = path
		if line.Failure != nil {
			line.Failure.File = path
		}
		lines <- line
	}
}
