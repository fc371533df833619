package combinations

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// outDir is the value of --out.
const outDir = "out"

// trial is one command on a subject, in a directory of its own. Options change it before it is run.
type trial struct {
	subject
	dir  string
	path string // The scenario is written to this path within dir.
	args []string
	env  []string // These variables are added to the environment.

	file   *scenario.File // This is the parsed text, or nil for wlmsim fuzz.
	edited bool           // If this is set, file is printed in place of the text.

	// If printFirst is set, the test that wlmsim fuzz generates is printed, and the file is run.
	printFirst bool
}

func newTrial(t *testing.T, s subject) *trial {
	tr := &trial{subject: s, dir: t.TempDir(), path: "test.yaml", args: slices.Clone(s.flags)}
	if s.text != nil {
		var err error
		tr.file, err = scenario.Parse(tr.path, s.text)
		require.NoError(t, err)
	}
	return tr
}

// edit returns the scenario, for an option to change.
func (tr *trial) edit() *scenario.File {
	tr.edited = true
	return tr.file
}

// selectSeeds replaces --seed by a range that contains it, and adds further arguments.
func (tr *trial) selectSeeds(first, last uint64, args ...string) {
	tr.args = append(tr.args, "--seeds", fmt.Sprintf("%d..%d", first, last))
	tr.args = append(tr.args, args...)
}

// run runs the command, and returns the first result for the subject's seed.
func (tr *trial) run(t *testing.T) *result.Result {
	t.Helper()
	seed := strconv.FormatUint(tr.seed, 10)
	if tr.printFirst {
		tr.text = output(t, wlmsim(t, tr.dir, "fuzz", "--seed", seed, "--print"))
		tr.command = "run"
	}
	if tr.edited {
		tr.text = scenario.Print(tr.file)
	}
	// A later --format overrides this one.
	args := []string{tr.command, "--format", "json"}
	if tr.text != nil {
		path := filepath.Join(tr.dir, tr.path)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o777))
		require.NoError(t, os.WriteFile(path, tr.text, 0o666))
		args = append(args, tr.path)
	}
	if tr.command != "explore" && !slices.Contains(tr.args, "--seeds") {
		args = append(args, "--seed", seed)
	}
	c := wlmsim(t, tr.dir, append(args, tr.args...)...)
	c.Env = append(c.Env, tr.env...)
	printed := output(t, c)
	if !bytes.HasPrefix(printed, []byte("{")) {
		printed = tr.saved(t, campaign.ResultFile)
	}
	return tr.resultIn(t, printed)
}

// saved returns a file that the run of the subject's seed has written to the output directory. Of
// compared runs, it returns that with the file's own value.
func (tr *trial) saved(t *testing.T, name string) []byte {
	t.Helper()
	seed := "*"
	if tr.command != "explore" {
		seed = strconv.FormatUint(tr.seed, 10)
	}
	paths, err := filepath.Glob(filepath.Join(tr.dir, outDir, "*."+seed, name))
	require.NoError(t, err)
	if len(paths) == 0 {
		compared := fmt.Sprintf("*=%d", tr.file.Filled().Cluster.Workers)
		paths, err = filepath.Glob(filepath.Join(tr.dir, outDir, compared, "*."+seed, name))
		require.NoError(t, err)
	}
	require.Len(t, paths, 1, name)
	text, err := os.ReadFile(paths[0])
	require.NoError(t, err)
	return text
}

// resultIn returns the first result for the subject's seed in a JSON document or in JSON lines.
func (tr *trial) resultIn(t *testing.T, printed []byte) *result.Result {
	t.Helper()
	for decoder := json.NewDecoder(bytes.NewReader(printed)); ; {
		var value struct {
			result.Result
			Results []*result.Result `json:"results"`
		}
		err := decoder.Decode(&value)
		require.NotErrorIs(t, err, io.EOF, "no result has seed %d", tr.seed)
		require.NoError(t, err)
		if value.Results == nil {
			value.Results = []*result.Result{&value.Result}
		}
		for _, r := range value.Results {
			if tr.command == "explore" || r.Seed == tr.seed {
				return r
			}
		}
	}
}

// repeat gives the result's printed command to a shell, and returns the new result.
func (tr *trial) repeat(t *testing.T, r *result.Result) *result.Result {
	t.Helper()
	args, ok := strings.CutPrefix(r.Repeat, "wlmsim ")
	require.True(t, ok, r.Repeat)
	return tr.resultIn(t, output(t, commandIn(tr.dir, "sh", "-c", `exec "$0" `+args+" --format json", binary(t))))
}

// responses returns the time, node and outcome of every response to a search. The command must have
// had --out.
func (tr *trial) responses(t *testing.T) (all []string) {
	t.Helper()
	_, events, err := history.Read(bytes.NewReader(tr.saved(t, campaign.HistoryFile)))
	require.NoError(t, err)
	for _, e := range events {
		if e.Kind == history.RequestAnswered {
			all = append(all, fmt.Sprintf("%v %s via %s: %d %s", e.At, e.Search, e.Node, e.Status, e.Detail))
		}
	}
	return all
}

// fingerprint identifies what happened: a run's history, or an exploration's outcomes with the number
// of schedules that lead to each, and the shortest of them.
func fingerprint(t *testing.T, r *result.Result) string {
	t.Helper()
	if r.Exploration == nil {
		require.NotEmpty(t, r.TraceHash, "%v", r.Checks)
		return r.TraceHash
	}
	require.NotEmpty(t, r.Exploration.Outcomes, "%v", r.Checks)
	var text strings.Builder
	for _, o := range r.Exploration.Outcomes {
		fmt.Fprintln(&text, o.Observed, o.Schedules, o.Schedule)
	}
	return text.String()
}
