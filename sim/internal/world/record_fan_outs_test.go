package world

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
)

func TestFanOutsDoNotGrowWithALoad(t *testing.T) {
	r := &recorder{fanOuts: newFanOuts(true)}
	r.expectFanOut("mine")
	for _, search := range []string{"web-1", "mine", "web-2"} {
		r.fanOuts.observe(&history.Event{Kind: string(probe.FannedOut), Search: search})
		r.fanOuts.observe(&history.Event{Kind: history.RequestAnswered, Search: search})
	}
	require.Equal(t, map[string]bool{"mine": true}, r.fanOuts.started)
}
