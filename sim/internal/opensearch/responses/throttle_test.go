package responses_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/opensearch/responses"
	"github.com/wlmsim/wlmsim/wlm"
)

// recordedCase is a line of a file in testdata/throttle or testdata/throttle-3.11, whose READMEs describe the format.
type recordedCase struct {
	Name, Cluster string
	Steps         []recordedStep

	profile string // "" for 3.10
	strict  bool   // The nodes run as with --strict.
}

type recordedStep struct {
	Do              string
	control.Request // node and id, and the arguments of a fault

	Method, Path  string
	Headers, Save map[string]string
	Body          json.RawMessage
	Wait          *float64
	Seconds       float64
	Only          []string
	Count         int
	Min, Max      int

	outcome
}

// outcome is the result of a step.
type outcome struct {
	Status   any // a number, "running" or "waiting"
	Response json.RawMessage
	Counters map[string]int
	Searches map[string]any
	Tasks    [][3]any
	Holds    bool
}

// Each case runs once on a new cluster. To replay one, add its name:
//
//	go test ./sim/internal/opensearch/responses -run 'ThrottleRespondsAsRecorded/pool/a_queued_search'
func TestThrottleRespondsAsRecorded(t *testing.T) {
	replayDirectory(t, "testdata/throttle", wlm.Profile310, func(string, recordedCase) bool { return true })
}

func TestProfile311RespondsAsRecorded(t *testing.T) {
	replayDirectory(t, "testdata/throttle-3.11", wlm.Profile311, func(string, recordedCase) bool { return true })
}

// All cases of 3.10.1 were played on the code of 3.11 too. They had the same outcomes, apart from those in changed.jsonl,
// and from the queue's fields in the stats.
func TestProfile311RespondsAs310WhereOpenSearchHasNotChanged(t *testing.T) {
	changed := readCases(t, "testdata/throttle-3.11/changed.jsonl")
	replayDirectory(t, "testdata/throttle", wlm.Profile311, func(file string, c recordedCase) bool {
		return file != "stats" && !slices.ContainsFunc(changed, func(other recordedCase) bool { return other.Name == c.Name })
	})
}

// replayDirectory replays the selected cases of a directory's settled recordings under a profile.
func replayDirectory(t *testing.T, dir, profile string, selects func(file string, c recordedCase) bool) {
	if testing.Short() {
		t.Skip("slow")
	}
	files, err := filepath.Glob(dir + "/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	text, err := os.ReadFile(dir + "/known.txt")
	require.NoError(t, err)
	known := responses.ReadKnown(string(text))
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".jsonl")
		if strings.HasPrefix(name, "observed") || strings.HasSuffix(name, "-unsettled") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			for _, c := range readCases(t, file) {
				if c.profile = profile; !selects(name, c) {
					continue
				}
				t.Run(c.Name, func(t *testing.T) {
					unknown, gone := checkCase(t, name, c, known)
					requireOnlyKnown(t, dir+"/known.txt", unknown, gone)
				})
			}
		})
	}
}

func TestReplayOfAQueueFindsEachKindOfDifference(t *testing.T) {
	for _, row := range []struct{ name, prefix, from, to string }{
		{"waiting", "first in, first out", `"status": "waiting"`, `"status": "running"`},
		{"look", "first in, first out", `"c": "waiting"`, `"c": "running"`},
		{"counter", "a full queue", `queue.current": 2`, `queue.current": 3`},
		{"tasks", "a waiting search has a task", `true, false]`, `false, false]`},
		{"between", "timeout ignores the wait", `"holds": true`, `"holds": false`},
		{"reason of a cancellation", "cancelling a waiting search", "with reason: by user request", "with reason: none"},
	} {
		t.Run(row.name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/throttle-3.11/queue.jsonl")
			require.NoError(t, err)
			changed := decodeCases(t, bytes.ReplaceAll(text, []byte(row.from), []byte(row.to)))
			c := changed[slices.IndexFunc(changed, func(c recordedCase) bool { return strings.HasPrefix(c.Name, row.prefix) })]
			c.profile = wlm.Profile311
			differences, _ := checkCase(t, "queue", c, nil)
			require.NotEmpty(t, differences)
		})
	}
}

// known.txt excuses some steps of these cases, because wlmsim accepts more than OpenSearch by default.
func TestStrictNodesRespondAsRecordedWhereOthersAreLenient(t *testing.T) {
	for _, lenient := range []struct{ file, prefix string }{
		{"plugin", "throttling.attribute of"},
		{"plugin", "parameters of the group routes"},
		{"rule-routes", "dotted principal keys"},
	} {
		for _, c := range casesNamed(t, lenient.file, lenient.prefix) {
			c.strict = true
			differences, _ := checkCase(t, lenient.file, c, nil)
			require.Empty(t, differences)
		}
	}
}

func TestThrottleReplayFindsEachKindOfDifference(t *testing.T) {
	for _, row := range []struct{ name, file, prefix, from, to string }{
		{"status", "pool", "", `"status":429,"response"`, `"status":200,"response"`},
		{"reason", "pool", "", "per-node limit of 1", "per-node limit of 2"},
		{"failed shards", "pool", "", `"failed":0`, `"failed":1`},
		{"timed out", "pool", "", `"timed_out":false`, `"timed_out":true`},
		{"counter", "pool", "", `total_throttled":1`, `total_throttled":2`},
		{"order of group", "pool", "", `"settings":{},"throttling":{"node_limit":1}`, `"throttling":{"node_limit":1},"settings":{}`},
		{"value of a rule", "rule-routes", "the life of a rule", `["bob","alice"]`, `["bob"]`},
		{"acknowledged", "rule-routes", "the life of a rule", `"acknowledged":false`, `"acknowledged":true`},
		{"stats", "stats", "stats by node", `"total_completions":1`, `"total_completions":2`},
		{"table", "stats", "the table of stats", `| 4 | 0 |`, `| 5 | 0 |`},
	} {
		t.Run(row.name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/throttle/" + row.file + ".jsonl")
			require.NoError(t, err)
			changed := decodeCases(t, bytes.ReplaceAll(text, []byte(row.from), []byte(row.to)))
			i := slices.IndexFunc(changed, func(c recordedCase) bool { return strings.HasPrefix(c.Name, row.prefix) })
			differences, _ := checkCase(t, row.file, changed[i], nil)
			require.NotEmpty(t, differences)
		})
	}
}

func TestThrottleReplayExcusesOnlyTheKnownSteps(t *testing.T) {
	c := readCases(t, "testdata/throttle/pool.jsonl")[0]
	c.Steps[0].Status, c.Steps[1].Status = 418, 418
	step := func(n int) string { return fmt.Sprintf("pool/%s, step %d", c.Name, n) }
	unknown, gone := checkCase(t, "pool", c, responses.Known{step(1), step(3), "pool/another case, step 2"})
	require.Len(t, unknown, 1)
	require.Equal(t, step(2), unknown[0].Request)
	require.Equal(t, []string{step(3)}, gone)
}

// checkCase replays a case of a file. It returns the differences that are not known, and the case's known
// steps that no longer differ.
func checkCase(t *testing.T, file string, c recordedCase, known responses.Known) ([]responses.Difference, []string) {
	prefix := file + "/" + c.Name + ", step "
	own := slices.DeleteFunc(slices.Clone(known), func(line string) bool { return !strings.HasPrefix(line, prefix) })
	return own.Check(replayCase(t, prefix, c))
}

// casesNamed returns the cases of a file whose names begin with prefix.
func casesNamed(t *testing.T, file, prefix string) []recordedCase {
	isOther := func(c recordedCase) bool { return !strings.HasPrefix(c.Name, prefix) }
	cases := slices.DeleteFunc(readCases(t, "testdata/throttle/"+file+".jsonl"), isOther)
	require.NotEmpty(t, cases, prefix)
	return cases
}

func readCases(t *testing.T, file string) []recordedCase {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return decodeCases(t, text)
}

func decodeCases(t *testing.T, text []byte) (cases []recordedCase) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	for decoder.More() {
		var c recordedCase
		require.NoError(t, decoder.Decode(&c), "case %d", len(cases)+1)
		require.NotEmpty(t, c.Steps, c.Name)
		cases = append(cases, c)
	}
	require.NotEmpty(t, cases)
	return cases
}

// replayCase returns the steps whose outcome is not the recorded one. Each is named by prefix and its number.
func replayCase(t *testing.T, prefix string, c recordedCase) (differences []responses.Difference) {
	defer synctest.Guard(testenv.Seed(t))()
	require.NoError(t, bubble.Run(func() {
		nodes := &replayCluster{t: t, strict: c.strict, profile: cmp.Or(c.profile, wlm.Profile310)}
		defer nodes.close()
		nodes.start(c.Cluster)
		client := newReplayClient(nodes)
		defer client.close()
		for i, step := range c.Steps {
			got, want := client.play(step).compared(), step.compared()
			if c.profile == wlm.Profile311 && strings.Contains(step.Path, "stats") {
				got, want = shapeOfStats(got), shapeOfStats(want)
			}
			if got != want {
				differences = append(differences, responses.Difference{
					Request:   prefix + strconv.Itoa(i+1),
					Where:     fmt.Sprintf("%s %s %s %s", step.Do, step.Method, step.Path, step.ID),
					Real:      want,
					Simulated: got,
				})
			}
		}
	}))
	return differences
}
