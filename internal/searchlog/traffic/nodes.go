package traffic

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// joinAddresses gives a node one name if the log has several spellings of its address. Otherwise that node would
// count as two coordinators. A node on localhost listens on both 127.0.0.1 and [::1], and a proxy takes turns between
// them. And [::ffff:192.0.2.1] is another way to write 192.0.2.1.
func (t *Traffic) joinAddresses(searches []searchlog.Search) {
	joined := map[searchlog.Name]searchlog.Name{0: 0}
	for i := range searches {
		node := searches[i].Node
		name, known := joined[node]
		if !known {
			name = t.Names.Of(t.plainAddress(t.Names.Text(node)))
			joined[node] = name
		}
		searches[i].Node = name
	}
}

// plainAddress returns the IPv4 form of a node's address if it has one, and otherwise the name unchanged.
func (t *Traffic) plainAddress(node string) string {
	t.localhost.ipv4 = t.localhost.ipv4 || strings.HasPrefix(node, "127.0.0.1:")
	if port, found := strings.CutPrefix(node, "[::1]:"); found {
		t.localhost.ipv6 = true
		return "127.0.0.1:" + port
	}
	if port, found := strings.CutPrefix(node, "localhost:"); found {
		return "127.0.0.1:" + port
	}
	if address, err := netip.ParseAddrPort(node); err == nil && address.Addr().Is4In6() {
		return netip.AddrPortFrom(address.Addr().Unmap(), address.Port()).String()
	}
	if address, err := netip.ParseAddr(node); err == nil && address.Is4In6() {
		return address.Unmap().String()
	}
	return node
}

// checkNodes returns a doubt if one node may count as two, and warns if several may count as one. first is the first
// of the logs.
func (t *Traffic) checkNodes(first logFile) error {
	nodes := distinctNames(t.Searches, NodeOf)
	// A proxy that uses both loopback addresses runs on the same machine as its upstream, which is taken to be a node.
	proxiesToLocalhost := t.localhost.ipv4 && t.localhost.ipv6
	if first.Format == searchlog.Nginx && len(nodes) == 1 && !proxiesToLocalhost {
		addLine(&t.Warnings,
			"the proxy sent all searches to the same upstream address, so the scenario has one coordinator. If that address is a load balancer, wlmsim size will recommend a node_limit that is too high")
	}

	// If a node has both an IPv4 and an IPv6 address, a proxy takes turns between them, and the log does not show that
	// they belong together.
	isIPv4 := map[bool]bool{}
	for node := range nodes {
		host := t.Names.Text(node)
		if withoutPort, _, err := net.SplitHostPort(host); err == nil {
			host = withoutPort
		}
		if address, err := netip.ParseAddr(host); err == nil && !address.IsLoopback() {
			isIPv4[address.Is4()] = true
		}
	}
	if len(isIPv4) < 2 || t.options.Fields["node"] != "" {
		return nil
	}
	return searchlog.Doubtf("the log has both IPv4 and IPv6 addresses of nodes, so one node may count as two: edit the log to give each node one address. "+
		"If every address is another node, pass --field %s", quoted("node="+strings.TrimPrefix(first.NodeField, "$"))).
		OrEdit("replace each IPv6 address by its node's IPv4 address, or by an unused one")
}

// assumeFileNodes treats each log of a proxy on a node's own machine as the log of a different node, if those logs
// cover the same period and no other log names a node. A log without nodes may come from any application or proxy,
// so its searches stay without a node.
func (t *Traffic) assumeFileNodes(files []logFile) {
	files = slices.DeleteFunc(slices.Clone(files), func(f logFile) bool { return CountNames(f.Searches, NodeOf) == 0 })
	simultaneous := len(files) > 1
	for i, a := range files {
		simultaneous = simultaneous && t.proxiesToOwnMachine(a)
		for _, b := range files[:i] {
			simultaneous = simultaneous && a.overlaps(b)
		}
	}
	if simultaneous {
		t.FileNodes = true
		addLine(&t.Warnings, "each file is assumed to be the log of one coordinator if its upstream is a loopback address, "+
			"since those files cover the same period. If that is wrong, the recommended node_limit is too low: concatenate the files, and import again")
		for _, f := range files {
			for i := range f.Searches {
				f.Searches[i].Node = t.Names.Of(f.path)
			}
		}
	}
}

// proxiesToOwnMachine reports whether a log's only upstream is a loopback address, which is the same on every machine.
func (t *Traffic) proxiesToOwnMachine(f logFile) bool {
	// While all servers of an upstream are down, nginx logs the upstream's name, such as localhost, instead of an
	// address. That name is not a node, so it is ignored.
	upstream := func(s *searchlog.Search) searchlog.Name {
		if s.Unserved && !strings.Contains(t.Names.Text(s.Node), ":") {
			return 0
		}
		return s.Node
	}
	first := f.Searches[max(0, slices.IndexFunc(f.Searches, func(s searchlog.Search) bool { return upstream(&s) != 0 }))].Node
	// The error is ignored: a name that is not an IP address and port gives the zero address, which is not
	// a loopback address.
	address, _ := netip.ParseAddrPort(t.Names.Text(first))
	return address.Addr().IsLoopback() && CountNames(f.Searches, upstream) == 1
}
