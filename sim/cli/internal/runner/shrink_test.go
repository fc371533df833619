package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestCandidateGetsMoreTimeThanTheFailedRunTook(t *testing.T) {
	withoutTimeout := Runner{Limit: campaign.DefaultLimit, ExtendLimit: true}
	for _, row := range []struct {
		name       string
		runner     Runner
		took, want time.Duration
	}{
		{"short run", withoutTimeout, time.Second, 20 * time.Second},
		{"run of over 20 s", withoutTimeout, 25 * time.Second, 75 * time.Second},
		{"run of over five minutes", withoutTimeout, 6 * time.Minute, 18 * time.Minute},
		{"--timeout", Runner{Limit: 4 * time.Second}, time.Second, 4 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Equal(t, row.want, row.runner.candidateLimit(&result.Result{WallSeconds: row.took.Seconds()}))
		})
	}
}
