package breaker_test

import (
	"bytes"
	"encoding/json"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/breaker"
)

func TestLargeRequestsLeaveRoomForSmallOnes(t *testing.T) {
	b := breaker.New(16 << 20)
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() { _ = (&breaker.Account{Breaker: b}).Reserve("large", 1<<20) })
	}
	all.Wait()
	require.EqualValues(t, 15<<20, b.Used())
	a := breaker.Account{Breaker: b}
	require.Equal(t, &breaker.Error{Label: "x", Wanted: 16 << 20, Limit: 15 << 20}, a.Reserve("x", 1<<20))
	require.NoError(t, a.Reserve("small", breaker.Small))
	a.ReleaseAll()
	require.EqualValues(t, 15<<20, b.Used())
}

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestJSONEstimatesCoverTheStandardLibrary(t *testing.T) {
	for _, element := range []string{`1`, `"a\"b\\"`, `{}`, `[]`, `{"a":{"b":[1,2]}}`, `[[[[[[1]]]]]]`} {
		text := []byte("[" + strings.Repeat(element+",", 5000) + "1]")
		estimate, before := breaker.MeasureJSON(text), liveHeap()
		var value any
		require.NoError(t, json.Unmarshal(text, &value))
		require.GreaterOrEqual(t, estimate.Decoded, liveHeap()-before, element)
		runtime.KeepAlive(value)
		var indented bytes.Buffer
		require.NoError(t, json.Indent(&indented, text, "", "  "))
		require.GreaterOrEqual(t, estimate.Indented, indented.Len(), element)
	}
}
