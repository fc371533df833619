package diff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestOnlyASharedBucketHasNoCount(t *testing.T) {
	run := []history.Event{
		{Kind: "wlm.shared_ask", Bucket: 7, Limit: 1},
		{Kind: "wlm.rejected", Bucket: 7, Limit: 1},
		{Kind: "wlm.rejected", Bucket: 8, Limit: 1},
	}
	p := pair{a: storedResult{Result: &result.Result{}}}
	require.Equal(t, "0s is throttled", p.words(&run[1], run))
	require.Equal(t, "0s is throttled: 0 of 1 permits held", p.words(&run[2], run))
}
