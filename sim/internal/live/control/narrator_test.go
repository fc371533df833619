package control_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

func TestSearchesThatHangAreCountedAsInFlight(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		tally, lines := &load.Tally{CountOnly: true}, make(chan string, 100)
		f.ShowLoads(func() []control.Totals { return []control.Totals{control.TotalsOf("l", tally)} })
		go f.Watch(t.Context(), func(line string) { lines <- line })()
		time.Sleep(100 * time.Millisecond) // between two polls

		// The first search takes a second, which is no hang.
		tally.Send()
		time.Sleep(time.Second)
		tally.Add(outcome.Served, 1, time.Second)
		for range 15 {
			time.Sleep(time.Second)
			tally.Send()
		}
		time.Sleep(3 * time.Second)
		require.Regexp(t, `^load "l": in the last 10s, searches were served\. `, <-lines)
		require.Regexp(t, `^load "l": in the last 10s, no search got a response\. .* 1 served, .* 10 in flight$`, <-lines)
		require.Empty(t, lines)

		require.EqualValues(t, 15, f.Status(t.Context()).Loads[0].InFlight)
		samples := f.History().Samples
		require.Equal(t, control.Searches{InFlight: 15}, samples[len(samples)-1].Loads["l"].Searches)
	})
}

func TestFullSlotsAreShownAndLoggedOncePerStall(t *testing.T) {
	withCluster(t, func(t *testing.T, f fixture) {
		slots, lines := make(chan struct{}, 2), make(chan string, 100)
		f.Controller.ShowSlots(slots)
		go f.Watch(t.Context(), func(line string) { lines <- line })()
		slots <- struct{}{}
		for range 2 {
			require.Empty(t, f.Status(t.Context()).Stalled)
			slots <- struct{}{}
			time.Sleep(11 * time.Second)
			require.Contains(t, f.Status(t.Context()).Stalled, "2 requests in flight, which is wlmsim's own limit")
			require.Len(t, lines, 1)
			require.Equal(t, f.Status(t.Context()).Stalled, <-lines)
			<-slots
			time.Sleep(11 * time.Second)
		}
	})
}
