package cli

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"

	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

// resolveFlag resolves a flag's host:port in place to an ip:port, so that the checks of the address, such as
// [offLoopback], see the same address as the listener. An empty flag stays empty.
func resolveFlag(ctx context.Context, flag string, address *string) error {
	if *address == "" {
		return nil
	}
	resolved, err := livenet.Resolver{}.ResolveOne(ctx, *address)
	if err != nil {
		return usageError{fmt.Errorf("%s: %w", flag, err)}
	}
	*address = resolved
	return nil
}

// hostNames returns the hosts of those addresses that have a name instead of an IP address.
func hostNames(addresses ...string) (names []string) {
	for _, address := range addresses {
		host, _, err := net.SplitHostPort(address)
		if _, notIP := netip.ParseAddr(host); err == nil && host != "" && notIP != nil {
			names = append(names, host)
		}
	}
	return names
}

// resolveControl rewrites the host in the control API's URL if the server would reject that host. An empty host
// becomes localhost. Without TLS, any other host name is replaced with its IP address, because the server then
// accepts no name but localhost, to protect browsers from DNS rebinding.
func resolveControl(ctx context.Context, at *url.URL) error {
	if at.Hostname() == "" {
		at.Host = net.JoinHostPort("localhost", at.Port())
	}
	if at.Scheme != "http" || at.Hostname() == "localhost" {
		return nil
	}
	return resolveFlag(ctx, "--control", &at.Host)
}
