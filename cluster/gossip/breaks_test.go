package gossip_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// breakReporters has the function that reports a break to each node, by the node's name.
type breakReporters map[string]func(address string)

func (b breakReporters) attach(c *gossip.Config) {
	c.Network.OnBreak = func(report func(string)) { b[c.Self.Name] = report }
}

func TestBreakIsNoVerdict(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		reportTo := breakReporters{}
		m1, m2, m3 := f.trio(t, func(c *gossip.Config) {
			reportTo.attach(c)
			c.Handler = func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
				time.Sleep(time.Minute)
				return nil, ctx.Err()
			}
		})
		defer closeAll(t, m1, m2, m3)
		slow := m1.ask("m2")
		synctest.Wait()

		reportTo["m1"](m2.address)
		reportTo["m2"]("")

		require.NoError(t, <-slow)
	})
}

func TestBreakShortensTheWaitOnlyForItsOwnConnection(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		reportTo, mesh := breakReporters{}, &keptMesh{}
		m1, m2, m3 := f.trio(t, func(c *gossip.Config) {
			reportTo.attach(c)
			arrives := func(packet []byte) bool { return !bytes.Contains(packet, []byte("lose me")) }
			c.Network.Kept = tappedEnd{keptEnd{mesh, c.Self.Address}, arrives}
		})
		defer closeAll(t, m1, m2, m3)
		waitAfterBreakOf := func(address string) time.Duration {
			began := time.Now()
			time.AfterFunc(time.Millisecond, func() { reportTo["m1"](address) })
			_, err := m1.Request(t.Context(), "m2", []byte("lose me"))
			require.ErrorIs(t, err, gossip.ErrGone)
			return time.Since(began)
		}

		require.GreaterOrEqual(t, waitAfterBreakOf(m3.address), 40*time.Second)
		require.LessOrEqual(t, waitAfterBreakOf(m2.address), 1500*time.Millisecond)
		require.LessOrEqual(t, waitAfterBreakOf(""), 1500*time.Millisecond)
	})
}
