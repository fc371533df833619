package warningtest

import (
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/interleave/internal/warningtest/testdata/counter"
)

type logged struct {
	testing.TB
	text string
}

func (l *logged) Log(args ...any) { l.text += fmt.Sprintln(args...) }

func TestFunctionStyleAtomicsOfAnExploredDependencyGetAWarning(t *testing.T) {
	if !exact.Enabled {
		t.Skip("needs the overlay: make test-exact")
	}
	body := func(testing.TB) {
		var n int32
		var wg sync.WaitGroup
		wg.Go(func() { counter.Increment(&n) })
		wg.Go(func() { counter.Increment(&n) })
		wg.Wait()
	}
	all := &logged{TB: t}
	interleave.Test(all, interleave.Options{}, body)
	require.Regexp(t, `warning: function-style atomics .* atomic.LoadInt32 at counter/counter.go:8, atomic.StoreInt32 at counter/counter.go:9`, all.text)

	own := &logged{TB: t}
	interleave.Test(own, interleave.Options{Packages: []string{"github.com/wlmsim/wlmsim/sim/interleave/internal/warningtest"}}, body)
	require.NotContains(t, own.text, "warning")
}
