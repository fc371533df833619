package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// loopbackTimeout bounds how long [acceptingAddresses] can delay a start. It matters only if a firewall drops
// connections, since the kernel otherwise accepts or refuses a loopback connection at once.
const loopbackTimeout = 200 * time.Millisecond

// localhostAddresses returns each node's HTTP port on both 127.0.0.1 and ::1. It returns nil if the nodes pick free
// ports, or do not listen on localhost.
func localhostAddresses(firstNode string, nodes int) (all []netip.AddrPort) {
	first, err := netip.ParseAddrPort(firstNode)
	if err != nil { // live.Up reports an invalid address.
		return nil
	}
	localhost := []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	servesLocalhost := first.Addr().IsUnspecified() || slices.Contains(localhost, first.Addr().Unmap())
	if first.Port() == 0 || !servesLocalhost || nodes > live.MaxNodes {
		return nil
	}
	for i := range min(nodes, 1<<16-int(first.Port())) {
		for _, ip := range localhost {
			all = append(all, netip.AddrPortFrom(ip, first.Port()+uint16(i)))
		}
	}
	return all
}

// acceptingAddresses returns those of the addresses at which a server already accepts connections. It connects, but
// sends nothing.
//
// A node's own attempt to listen would not always fail because of such a server. The server may use localhost's
// other address, and macOS and Windows let one program listen on a single address while another listens on all.
func acceptingAddresses(
	ctx context.Context, dial func(ctx context.Context, network, address string) (net.Conn, error), addresses []netip.AddrPort,
) []string {
	ctx, cancel := context.WithTimeout(ctx, loopbackTimeout)
	defer cancel()
	accepting := make([]string, len(addresses))
	var dials sync.WaitGroup
	for i, at := range addresses {
		dials.Go(func() {
			if conn, err := dial(ctx, "tcp", at.String()); err == nil {
				_ = conn.Close() // Nothing was sent, so an error does not matter.
				accepting[i] = at.String()
			}
		})
	}
	dials.Wait()
	return slices.DeleteFunc(accepting, func(address string) bool { return address == "" })
}

// warnOfSharedPorts warns that other servers listen on the nodes' ports, at the addresses in others. That is not an
// error, since clients can still reach the nodes by an IP address instead of localhost.
func warnOfSharedPorts(w io.Writer, others []string) {
	if len(others) > 0 {
		fmt.Fprintf(w, "warning: another server listens on %s, so requests to localhost can reach it instead of this cluster: "+
			"stop it, or choose other ports with --http\n", strings.Join(others, ", "))
	}
}
