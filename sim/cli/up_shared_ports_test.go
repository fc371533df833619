package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestOnlyLocalhostIsProbedOnTheNodesPorts(t *testing.T) {
	const both = "[127.0.0.1:9200 [::1]:9200 127.0.0.1:9201 [::1]:9201]"
	for _, row := range []struct{ http, want string }{
		{"127.0.0.1:9200", both},
		{"[::1]:9200", both},
		{"0.0.0.0:9200", both},
		{"127.0.0.1:65535", "[127.0.0.1:65535 [::1]:65535]"},
		{"127.0.0.1:0", "[]"},
		{"127.0.0.2:9200", "[]"},
		{"192.0.2.1:9200", "[]"},
	} {
		require.Equal(t, row.want, fmt.Sprint(localhostAddresses(row.http, 2)), row.http)
	}
}

func TestSharedPortIsNamedAlthoughOtherProbesHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		dial := func(ctx context.Context, _, address string) (net.Conn, error) {
			if address == "[::1]:9202" {
				return client, nil
			}
			<-ctx.Done()
			return nil, ctx.Err()
		}
		var log strings.Builder
		began := time.Now()
		warnOfSharedPorts(&log, acceptingAddresses(t.Context(), dial, localhostAddresses("127.0.0.1:9200", 3)))
		require.Equal(t, loopbackTimeout, time.Since(began))
		require.Contains(t, log.String(), "warning: another server listens on [::1]:9202, so")

		sent, err := io.ReadAll(server)
		require.NoError(t, err)
		require.Empty(t, sent)
	})
}
