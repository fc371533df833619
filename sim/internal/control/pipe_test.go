package control_test

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/control"
)

// With --processes, the call that ends a partition must reach a node that is trying to leave.
func TestCallOvertakesALeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipe, errs := control.NewPipe(io.Discard, nil), make(chan error)
		for _, call := range []control.Call{{Leave: true}, {ReleaseAll: true}} {
			go func() {
				_, err := pipe.Call(t.Context(), call)
				if call.Leave {
					errs <- err
				}
			}()
			synctest.Wait()
		}

		require.True(t, pipe.ReadLine([]byte(`control {}`)))
		require.True(t, pipe.ReadLine([]byte(`control {"Leave": true, "Error": "no leader"}`)))
		require.EqualError(t, <-errs, "no leader")
	})
}
