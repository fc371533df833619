package live

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/livenet"
)

// anyLoopbackPort is the default address to listen on.
const anyLoopbackPort = "127.0.0.1:0"

// resolved returns the options with an IP address in each address to listen on. An empty one stays empty.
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

// defaultRaft returns a free port on the IP address of gossip, which must be valid. Earlier releases
// defaulted to 127.0.0.1, so a node that has run that way beside another gossip address stays there:
// its certificate and the other members may depend on it.
func defaultRaft(gossip string, remembered identity) string {
	// A new directory has no addresses, and the zero value is not the loopback address.
	lastRaft, _ := netip.ParseAddrPort(remembered.Raft)
	lastGossip, _ := netip.ParseAddrPort(remembered.Gossip)
	loopback := netip.MustParseAddrPort(anyLoopbackPort).Addr()
	if !remembered.fresh() && lastRaft.Addr() == loopback && lastGossip.Addr() != loopback {
		return anyLoopbackPort
	}
	return withPortOf(gossip, anyLoopbackPort)
}

// resolveSeed returns the present addresses of a member to join, if the node may contact them all.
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

// firstLookupTimeout bounds how long a start waits for the names to join, which are resolved again later.
const firstLookupTimeout = 2 * time.Second

// checkJoin returns an error for an address to join that is malformed or not allowed. A name that
// cannot be resolved is none, since its host may start later.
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
