package responses_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/opensearch/responses"
)

// The simulator answers as a real node did, but for what testdata/known.txt lists.
func TestTheSimulatorAnswersAsARealNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	file, err := os.Open("testdata/answers.jsonl")
	require.NoError(t, err)
	defer file.Close()
	recorded, err := responses.Read(file)
	require.NoError(t, err)
	known, err := os.ReadFile("testdata/known.txt")
	require.NoError(t, err)

	simulated, err := responses.Simulate(t.Context(), recorded)
	require.NoError(t, err)
	unknown, gone := responses.ReadKnown(string(known)).Check(responses.Compare(recorded, simulated))
	requireOnlyKnown(t, "testdata/known.txt", unknown, gone)
}

// requireOnlyKnown fails unless a file lists exactly the differences that were found. unknown and gone are the results
// of [responses.Known.Check].
func requireOnlyKnown(t *testing.T, file string, unknown []responses.Difference, gone []string) {
	t.Helper()
	for _, d := range unknown {
		t.Error(d)
	}
	if len(unknown) > 0 {
		t.Errorf("list each intended difference under its reason in %s, and tell users in docs/reference/differences.md", file)
	}
	require.Empty(t, gone, "remove these from %s, because they no longer differ", file)
}
