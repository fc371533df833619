package faultgate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestGateOpensAfterTheLastReopen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		g.Close()
		g.Close()
		passed, done := make(chan string, 2), make(chan struct{})
		go func() { g.Pass(nil); passed <- "patient" }()
		go func() { g.Pass(done); passed <- "canceled" }()
		close(done)
		require.Equal(t, "canceled", <-passed)
		g.Reopen()
		synctest.Wait()
		require.Empty(t, passed)
		require.True(t, g.Reopen())
		require.Equal(t, "patient", <-passed)

		g.Close()
		require.False(t, g.Reopen(), "nobody has waited this time")
	})
}
