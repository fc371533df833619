package recovery_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// After a live run, a memberlist probe can wait for its timeout, which is longer than goleak waits.
func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// run runs a valid file.
func run(t *testing.T, text string) *result.Result {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{Path: "test.yaml"})
	require.NoError(t, err)
	return r
}

// holds requires that every check passed.
func holds(t *testing.T, r *result.Result) {
	t.Helper()
	for _, c := range r.Checks {
		if c.Verdict == check.Failed || c.Verdict == check.Inconclusive {
			t.Errorf("%s: %s: %s", c.Name, c.Verdict, c.Message)
		}
	}
	require.Equal(t, check.Passed, r.Verdict)
}
