//go:build unix

package runner

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/campaign"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// slowWorker is a script that reports an advancing clock for three seconds, and then a failure.
const slowWorker = `
for i in 1 2 3; do
  echo '{"progress": "at", "pace": {"At": '$i'000000000, "PlannedEnd": 9000000000}}'
  sleep 1
done
echo '{"verdict": "failed", "checks": [{"name": "no_panic", "verdict": "failed"}]}'
`

// A shorter limit stands in for the 20 s of hangLimit.
func TestShrinkWaitsForACandidateThatAdvances(t *testing.T) {
	testenv.Slow(t)
	dir := t.TempDir()
	r := &Runner{Start: func(...string) *exec.Cmd { return exec.Command("sh", "-c", slowWorker) }}
	f, err := scenario.Parse("a.yaml", []byte("seed: 1\n"))
	require.NoError(t, err)
	got, err := r.runCandidate(t.Context(), dir, f, 1, 2900*time.Millisecond)
	require.NoError(t, err)
	require.Equal(t, check.Failed, got.Verdict)
	for _, c := range got.Checks {
		require.NotEqual(t, campaign.ProcessCheck, c.Name, c.Message)
	}
}

func TestCandidateGetsMoreTimeThanTheOriginalTook(t *testing.T) {
	r := &Runner{Limit: 5 * time.Minute}
	require.Equal(t, 20*time.Second, r.candidateLimit(&result.Result{WallSeconds: 1}))
	require.Equal(t, 50*time.Second, r.candidateLimit(&result.Result{WallSeconds: 25}))
	require.Equal(t, 5*time.Minute, r.candidateLimit(&result.Result{WallSeconds: 200}))
}
