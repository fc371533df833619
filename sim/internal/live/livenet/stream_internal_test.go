package livenet

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestOnlyALongPartitionLosesTheBytesOfAClosedConnection(t *testing.T) {
	for _, c := range []struct {
		name      string
		partition time.Duration
		closes    bool
		want      string
	}{
		{"closed, short partition", 50 * time.Second, true, "release"},
		{"closed, long partition", 60 * time.Second, true, ""},
		{"open, long partition", 130 * time.Second, false, "release"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				host := NewHost(Links{"peer": {{Blocked: true}}})
				defer host.Close()
				sender, from := net.Pipe()
				to, receiver := net.Pipe()
				go host.relay(from, to, "peer", outbound)

				_, err := io.WriteString(sender, "release")
				require.NoError(t, err)
				if c.closes {
					require.NoError(t, sender.Close())
				}
				time.Sleep(c.partition)
				host.SetLinks(nil)
				synctest.Wait()
				require.NoError(t, sender.Close())

				got, err := io.ReadAll(receiver)
				require.NoError(t, err)
				require.Equal(t, c.want, string(got))
			})
		})
	}
}
