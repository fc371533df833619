package live

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

// anyLoopbackPort is the default address to listen on.
const anyLoopbackPort = "127.0.0.1:0"

// resolved returns the options with the host names in HTTP, Raft and Gossip replaced by IP addresses. An
// empty address stays empty.
func (o NodeOptions) resolved() (NodeOptions, error) {
	var errs []error
	resolve := func(purpose string, address *string) {
		if *address == "" {
			return
		}
		at, err := o.resolver.ResolveOne(context.Background(), *address)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s %w", purpose, err))
		}
		*address = at
	}
	resolve("HTTP", &o.HTTP)
	resolve("raft", &o.Raft)
	resolve("gossip", &o.Gossip)
	return o, optionsError(errors.Join(errs...))
}

// defaultRaft returns the address on which Raft listens if the options name none: port 0 (any free port)
// on the IP address of gossip, which must be a valid ip:port.
//
// Earlier releases defaulted to 127.0.0.1. If a node has already run with Raft on 127.0.0.1 and gossip on
// another address, Raft stays on 127.0.0.1. The node's certificate and the other members may depend on
// that address.
func defaultRaft(gossip string, remembered identity) string {
	// Ignore the errors. A new directory has no addresses, and the resulting zero value differs from the
	// loopback address.
	lastRaft, _ := netip.ParseAddrPort(remembered.Raft)
	lastGossip, _ := netip.ParseAddrPort(remembered.Gossip)
	loopback := netip.MustParseAddrPort(anyLoopbackPort).Addr()
	if !remembered.fresh() && lastRaft.Addr() == loopback && lastGossip.Addr() != loopback {
		return anyLoopbackPort
	}
	return withPortOf(gossip, anyLoopbackPort)
}

// resolveSeed resolves one host:port of [NodeOptions.Join] to its current IP addresses. It fails if the
// node's security settings forbid contacting any one of them.
func (o NodeOptions) resolveSeed(ctx context.Context, seed string) ([]netip.AddrPort, error) {
	all, err := o.resolver.Resolve(ctx, seed)
	if _, unresolved := errors.AsType[livenet.LookupError](err); unresolved {
		return nil, err
	}
	if err != nil || all[0].Port() == 0 {
		return nil, fmt.Errorf("--join %q: want host:port of a member's gossip, such as m1:9400; a node prints it at its start",
			seed)
	}
	for _, at := range all {
		if err := o.Security.checkAddress(at, len(o.REST.Users) > 0, false); err != nil {
			return nil, fmt.Errorf("--join %s: %w", seed, err)
		}
	}
	return all, nil
}

// firstLookupTimeout bounds how long a starting node waits to resolve the host names in
// [NodeOptions.Join]. It can be short, because the names are resolved again at each attempt to join.
const firstLookupTimeout = 2 * time.Second

// checkJoin returns an error for an address to join that is malformed or not allowed. A host name that
// cannot be resolved is not an error, since its host may start later.
func (o NodeOptions) checkJoin() error {
	ctx, cancel := context.WithTimeout(context.Background(), firstLookupTimeout)
	defer cancel()
	for _, seed := range o.Join {
		_, err := o.resolveSeed(ctx, seed)
		if _, unresolved := errors.AsType[livenet.LookupError](err); err != nil && !unresolved {
			return err
		}
	}
	return nil
}
