package gossip_test

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// tappedEnd shows each packet to a function, which reports whether it arrives.
type tappedEnd struct {
	keptEnd
	arrives func(packet []byte) bool
}

func (k tappedEnd) Send(to string, packet []byte, timeout time.Duration) bool {
	return !k.arrives(packet) || k.keptEnd.Send(to, packet, timeout)
}

func TestKeptPacketsMayExceedUDPBufferSize(t *testing.T) {
	for _, key := range []string{"", "0123456789abcdef"} {
		bubble(t, func(t *testing.T, f *fabric) {
			mesh := &keptMesh{}
			m1, m2, m3 := f.trio(t, func(c *gossip.Config) { c.Key, c.Network.Kept = []byte(key), keptEnd{mesh, c.Self.Address} })
			defer closeAll(t, m1, m2, m3)

			body := bytes.Repeat([]byte("0123456789"), 26_000) // just under the size of a batch
			got, err := m1.Request(t.Context(), "m2", body)
			require.NoError(t, err)

			require.Equal(t, body, got)
			require.EqualValues(t, 2, mesh.sent.Load())
		})
	}
}

func TestMessagesDoNotShareMemberlistsBuffer(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		mesh, packets := &keptMesh{}, make(chan []byte, 2)
		m1, m2, m3 := f.trio(t, func(c *gossip.Config) {
			c.Network.Kept = tappedEnd{keptEnd{mesh, c.Self.Address}, func(packet []byte) bool { packets <- packet; return true }}
		})
		defer closeAll(t, m1, m2, m3)

		got, err := m1.Request(t.Context(), "m2", []byte("body"))
		require.NoError(t, err)

		synctest.Wait()
		clear(<-packets)
		clear(<-packets)
		require.Equal(t, "body", string(got))
	})
}

func TestKeptConnectionsWaitForMemberlistsQueue(t *testing.T) {
	bubble(t, func(t *testing.T, f *fabric) {
		mesh := &keptMesh{}
		m1, m2, m3 := f.trio(t, func(c *gossip.Config) { c.Network.Kept = keptEnd{mesh, c.Self.Address} })
		defer closeAll(t, m1, m2, m3)
		for range 64 { // memberlist discards these without a report, so the window stays full
			keptEnd{mesh, ""}.Send(m2.address, []byte{0xff}, 0)
		}

		for _, wait := range []time.Duration{100 * time.Millisecond, 0} {
			began := time.Now()
			for range 200 {
				require.NoError(t, <-m1.ask("m2"))
			}
			require.Equal(t, wait, time.Since(began))
		}
	})
}

func TestCallFailsSoonAfterAKnownBreak(t *testing.T) {
	rows := []struct {
		name string
		lost int32
	}{
		{"request", 1},
		{"response", 2},
	}

	for _, row := range rows {
		bubble(t, func(t *testing.T, f *fabric) {
			var sent atomic.Int32
			var broken atomic.Pointer[time.Time]
			mesh := &keptMesh{}
			m1, m2, m3 := f.trio(t, func(c *gossip.Config) {
				c.Network.Kept = tappedEnd{keptEnd{mesh, c.Self.Address}, func(packet []byte) bool {
					if bytes.HasSuffix(packet, []byte("lose me")) && sent.Add(1) == row.lost {
						broken.Store(new(time.Now()))
						return false
					}
					return true
				}}
				c.Network.LastBreak = func() (time.Time, bool) {
					if at := broken.Load(); at != nil {
						return *at, true
					}
					return time.Time{}, false
				}
				c.Handler = func(_ context.Context, _ string, body []byte) ([]byte, error) {
					if string(body) != "lose me" {
						time.Sleep(time.Minute)
					}
					return body, nil
				}
			})
			defer closeAll(t, m1, m2, m3)

			slow, began := m1.ask("m2"), time.Now()
			synctest.Wait()

			_, err := m1.Request(t.Context(), "m2", []byte("lose me"))
			require.ErrorIs(t, err, gossip.ErrGone, row.name)
			require.LessOrEqual(t, time.Since(began), 1500*time.Millisecond, row.name)

			require.NoError(t, <-slow, "a call that the peer still handles survives the break")
		})
	}
}
