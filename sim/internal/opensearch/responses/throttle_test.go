package responses_test

import (
	"bytes"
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
)

// recordedCase is a line of a file in testdata/throttle, whose README describes the format.
type recordedCase struct {
	Name, Cluster string
	Steps         []recordedStep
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

	outcome
}

// outcome is the result of a step.
type outcome struct {
	Status   any // a number, or "running"
	Response json.RawMessage
	Counters map[string]int
}

// Each case runs once on a new cluster. To replay one, add its name:
//
//	go test ./sim/internal/opensearch/responses -run 'ThrottleRespondsAsRecorded/pool/a_queued_search'
func TestThrottleRespondsAsRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	files, err := filepath.Glob("testdata/throttle/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	text, err := os.ReadFile("testdata/throttle/known.txt")
	require.NoError(t, err)
	known := responses.ReadKnown(string(text))
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".jsonl")
		if name == "observed" || strings.HasSuffix(name, "-unsettled") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			for _, c := range readCases(t, file) {
				t.Run(c.Name, func(t *testing.T) {
					unknown, gone := checkCase(t, name, c, known)
					requireOnlyKnown(t, "testdata/throttle/known.txt", unknown, gone)
				})
			}
		})
	}
}

func TestThrottleReplayFindsEachKindOfDifference(t *testing.T) {
	const file = "testdata/throttle/pool.jsonl"
	for name, change := range map[string][2]string{
		"status":         {`"status":429,"response"`, `"status":200,"response"`},
		"reason":         {"per-node limit of 1", "per-node limit of 2"},
		"failed shards":  {`"failed":0`, `"failed":1`},
		"counter":        {`total_throttled":1`, `total_throttled":2`},
		"order of group": {`"settings":{},"throttling":{"node_limit":1}`, `"throttling":{"node_limit":1},"settings":{}`},
	} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		first, _, _ := strings.Cut(string(text), "\n")
		var c recordedCase
		require.NoError(t, json.Unmarshal([]byte(strings.ReplaceAll(first, change[0], change[1])), &c))
		differences, _ := checkCase(t, "pool", c, nil)
		require.NotEmpty(t, differences, name)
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

func readCases(t *testing.T, file string) (cases []recordedCase) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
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
		nodes := &replayCluster{t: t}
		defer nodes.close()
		nodes.start(c.Cluster)
		client := newReplayClient(nodes)
		defer client.close()
		for i, step := range c.Steps {
			if got, want := client.play(step).compared(), step.compared(); got != want {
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

// compared returns the part of an outcome that must match.
func (o outcome) compared() string {
	return fmt.Sprint(o.Status, " ", comparedBody(o.Response), " ", o.Counters)
}

func comparedBody(text json.RawMessage) string {
	var body struct {
		Error     json.RawMessage
		Responses []json.RawMessage
		Shards    *struct{ Failed int } `json:"_shards"`
		Groups    []json.RawMessage     `json:"workload_groups"`
		Mode      string                `json:"resiliency_mode"`
	}
	if len(text) == 0 {
		return ""
	}
	if json.Unmarshal(text, &body) != nil { // not an object
		return jsonTokens(text)
	}
	var parts []string
	switch {
	case bytes.HasPrefix(body.Error, []byte("{")):
		return comparedError(body.Error)
	case body.Responses != nil:
		for _, item := range body.Responses {
			var o outcome
			_ = json.Unmarshal(item, &o) // an item without a status differs anyway
			parts = append(parts, fmt.Sprint(o.Status, " ", comparedBody(item)))
		}
	case body.Shards != nil:
		return fmt.Sprint(body.Shards.Failed, " shards failed")
	case body.Groups != nil:
		for _, group := range body.Groups {
			parts = append(parts, comparedBody(group))
		}
		slices.Sort(parts)
	case body.Mode != "":
		return jsonTokens(text, "_id", "updated_at")
	default:
		return ""
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// comparedError omits what depends on timing: the phase in which a search was cancelled, and the
// statistics of a full pool.
func comparedError(text json.RawMessage) string {
	var e struct{ Type, Reason string }
	switch err := json.Unmarshal(text, &e); {
	case err != nil:
		return string(text)
	case bytes.Contains(text, []byte("cancelled")):
		return "cancelled"
	case e.Type == "rejected_execution_exception" && !strings.HasPrefix(e.Reason, "Request throttled"):
		return e.Type + ": full pool"
	}
	return e.Type + ": " + e.Reason
}

// jsonTokens returns a JSON value in a form that keeps the order of fields and tells 1 from 1.0,
// without the scalar fields that have the omitted names.
func jsonTokens(text json.RawMessage, omitted ...string) string {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var tokens []string
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		switch v := token.(type) {
		case string:
			if slices.Contains(omitted, v) {
				_, _ = decoder.Token()
				continue
			}
			token = fmt.Sprintf("%q", v)
		case json.Number:
			if f, err := v.Float64(); err == nil && strings.ContainsAny(v.String(), ".eE") {
				token = fmt.Sprintf("%gf", f)
			}
		}
		tokens = append(tokens, fmt.Sprint(token))
	}
	return strings.Join(tokens, " ")
}
