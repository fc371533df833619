package rest_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator/rest"
)

func TestRedirectKeepsAHostNameThatLeadsToThePage(t *testing.T) {
	tests := []struct{ name, page, node, host, tlsName, want string }{
		{"localhost", "127.0.0.1:1", "127.0.0.1", "localhost:2", "", "localhost:1"},
		{"localhost over IPv6", "[::1]:1", "::1", "localhost:2", "", "localhost:1"},
		{"localhost, nodes on a wildcard", "127.0.0.1:1", "::1", "localhost:2", "", "localhost:1"},
		{"IPv6", "[::1]:1", "::1", "[::1]:2", "", "[::1]:1"},
		{"page on another loopback address", "127.0.0.2:1", "127.0.0.1", "localhost:2", "", "127.0.0.2:1"},
		{"page on another IP version", "127.0.0.1:1", "::1", "[::1]:2", "", "127.0.0.1:1"},
		{"any name without TLS", "127.0.0.1:1", "127.0.0.1", "forged.test:2", "", "127.0.0.1:1"},
		{"TLS name", "127.0.0.1:1", "127.0.0.1", "search.test:2", "search.test", "search.test:1"},
		{"TLS name off loopback", "192.0.2.1:1", "192.0.2.1", "search.test:2", "search.test", "search.test:1"},
		{"TLS name of another address", "127.0.0.1:1", "192.0.2.1", "search.test:2", "search.test", "127.0.0.1:1"},
		{"not the TLS name", "127.0.0.1:1", "127.0.0.1", "forged.test:2", "search.test", "127.0.0.1:1"},
		{"wildcard", "0.0.0.0:1", "192.0.2.1", "search.test:2", "", "search.test:1"},
		{"wildcard and IPv6", "[::]:1", "::1", "[::1]:2", "", "[::1]:1"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			w := newWorld(t, func(c *rest.Config) { c.PageURL = "https://" + test.page + "/_wlmsim/ui" })
			ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(test.node)})
			request := httptest.NewRequestWithContext(ctx, http.MethodGet, "/_wlmsim/ui", nil)
			request.Host = test.host
			if test.tlsName != "" {
				request.TLS = &tls.ConnectionState{ServerName: test.tlsName}
			}

			response := httptest.NewRecorder()
			w.handler.ServeHTTP(response, request)

			require.Equal(t, "https://"+test.want+"/_wlmsim/ui", response.Header().Get("Location"))
		})
	}
}
