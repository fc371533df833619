package livenet

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"
)

// Resolver turns the addresses that users give into IP addresses. Whoever checks an address must
// resolve it first and then use only the result, since a second lookup can return other addresses.
type Resolver struct {
	// Lookup returns the addresses of a host name. Nil means the system's resolver.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
}

// LookupError reports a well-formed address whose host name cannot be resolved at present.
type LookupError struct{ error }

// Unwrap returns the cause.
func (e LookupError) Unwrap() error { return e.error }

// lookupTimeout is long enough to try a second name server if the first does not respond.
const lookupTimeout = 8 * time.Second

// Resolve returns the addresses that host:port stands for, at least one, with IPv4 first. The host
// is a name or an IP address, and an empty one means 0.0.0.0.
func (r Resolver) Resolve(ctx context.Context, address string) ([]netip.AddrPort, error) {
	host, portText, splitErr := net.SplitHostPort(address)
	port, portErr := strconv.ParseUint(portText, 10, 16)
	if splitErr != nil || portErr != nil {
		return nil, fmt.Errorf("address %q: want host:port, such as localhost:9200", address)
	}
	ips, err := r.addressesOf(ctx, host)
	if err == nil && len(ips) == 0 {
		err = fmt.Errorf("host %s has no IP address", host)
	}
	if err != nil {
		return nil, LookupError{fmt.Errorf("address %q: %w", address, err)}
	}
	var resolved []netip.AddrPort
	for _, ip := range ips {
		resolved = append(resolved, netip.AddrPortFrom(ip.Unmap(), uint16(port)))
	}
	slices.SortFunc(resolved, netip.AddrPort.Compare)
	return slices.Compact(resolved), nil
}

func (r Resolver) addressesOf(ctx context.Context, host string) ([]netip.Addr, error) {
	if host == "" {
		return []netip.Addr{netip.IPv4Unspecified()}, nil
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if r.Lookup != nil {
		return r.Lookup(ctx, host)
	}
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// ResolveOne chooses one ip:port to listen on for an address. If the host has an address that is
// not on loopback, it chooses such an address. So a caller that finds the result to be on loopback
// knows that all the host's addresses are.
func (r Resolver) ResolveOne(ctx context.Context, address string) (string, error) {
	all, err := r.Resolve(ctx, address)
	if err != nil {
		return "", err
	}
	offLoopback := slices.IndexFunc(all, func(at netip.AddrPort) bool { return !at.Addr().IsLoopback() })
	return all[max(0, offLoopback)].String(), nil
}
