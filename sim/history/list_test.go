package history_test

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/sim/history"
)

func requireSameEvents(t require.TestingT, want []history.Event, got *history.List) {
	require.Equal(t, len(want), got.Len())
	for i := range want {
		require.Equal(t, want[i], *got.Event(i), "event %d", i)
	}
}

// The generator fills every field of an event, so the test also covers a field that is added later.
func TestListKeepsEveryField(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		distinct := rapid.SliceOfN(rapid.Make[history.Event](), 1, 5).Draw(t, "distinct")
		events := rapid.SliceOf(rapid.SampledFrom(append(distinct, history.Event{}))).Draw(t, "events")
		requireSameEvents(t, events, history.ListOf(events))
	})
}

func TestListKeepsTheOrderOfSeveralChunks(t *testing.T) {
	events := make([]history.Event, 2*history.ChunkEvents+1)
	for i := range events {
		events[i] = history.Event{At: time.Duration(i), Seq: uint64(i + 1), Search: strconv.Itoa(i / 3), Held: i % 7}
	}
	requireSameEvents(t, events, history.ListOf(events))
}

func TestListIsNotChangedThroughItsEvents(t *testing.T) {
	list := history.ListOf([]history.Event{full()})
	list.Event(0).Node = "another"
	requireSameEvents(t, []history.Event{full()}, list)
}

// A field that differs between most events needs its own place in the list. Otherwise each event would be stored
// whole, and no other test would notice.
func TestListNeedsLittleMemoryPerEvent(t *testing.T) {
	const events, eventsPerSearch = 100_000, 20
	var list history.List
	before := liveBytes()
	for i := range events {
		search := i / eventsPerSearch
		list.Append(history.Event{
			At: time.Duration(i), Seq: uint64(i + 1), Sent: time.Duration(i / 2),
			Kind: "step " + strconv.Itoa(i%eventsPerSearch), Node: "d" + strconv.Itoa(search%3),
			Search: strconv.Itoa(search), Bucket: uint64(search % 251), Held: search % 7,
		})
	}
	used := liveBytes() - before
	require.Less(t, used/float64(list.Len()), 60.0) // This use of list keeps it alive during the measurement.
}

func liveBytes() float64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}
