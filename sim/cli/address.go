package cli

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"

	"github.com/wlmsim/wlmsim/sim/internal/livenet"
)

// resolveFlag replaces the host:port of a flag with the ip:port to listen on, so that the checks and
// the listener see the same address. An empty flag stays empty.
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

// resolveControl rewrites the host of the control API's URL where the server would reject it. No
// host means this machine. Without TLS, the server accepts no name but localhost, which protects
// browsers from DNS rebinding, so any other name is replaced with its address.
func resolveControl(ctx context.Context, at *url.URL) error {
	if at.Hostname() == "" {
		at.Host = net.JoinHostPort("localhost", at.Port())
	}
	if at.Scheme != "http" || at.Hostname() == "localhost" {
		return nil
	}
	return resolveFlag(ctx, "--control", &at.Host)
}
