package recording

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestInterruptedReplayIsNoFailureToReproduce(t *testing.T) {
	d, path := draftOf(searched(&request{}, 0, ms, 200)), filepath.Join(t.TempDir(), "r.yaml")
	require.NoError(t, os.WriteFile(path, withComments(&d.file, nil), 0o600))

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var output bytes.Buffer
	runs, err := d.replay(ctx, func(context.Context, ...string) ([]byte, error) {
		if output.Len() > 0 {
			interrupt()
			return nil, ctx.Err()
		}
		err := report.JSON(&output, []*result.Result{{File: path, Repeat: "wlmsim run", Verdict: check.Failed}})
		return output.Bytes(), err
	}, path)

	require.EqualError(t, err, "interrupted")
	_, lines := d.verdict(runs)
	require.Equal(t, []string{notReplayed}, lines)
}
