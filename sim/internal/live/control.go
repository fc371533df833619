package live

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

// Control hands the nodes over to a controller, for wlmsim up and simtest.Live. The controller can
// inject faults if the nodes have [NodeOptions.Links]. When it restarts a node, c.Members is not
// updated, and still refers to the node's first instance.
func (c *Cluster) Control() (*control.Controller, error) {
	if c.controller != nil {
		return c.controller, nil
	}
	scheme := "http://"
	if c.started[0].Security.Cert != "" {
		scheme = "https://"
	}
	nodes := make([]control.Node, len(c.Members))
	for i, m := range c.Members {
		first, err := instanceOf(m)
		if err != nil {
			return nil, err
		}
		nodes[i] = control.Node{
			Name: m.Name(), URL: scheme + m.Addresses().HTTP, Roles: c.Places[i].Roles, First: first,
			Restart: func(links livenet.Links) (*control.Instance, error) { return c.restart(i, links) },
		}
	}
	c.controller = control.New(nodes, c.started[0].Links != nil)
	c.controller.ShowProfile(c.started[0].Profile)
	c.controller.ShowDetection(c.started[0].FailureDetection)
	c.controller.KeepDemoGroups(c.record.DemoGroups, func(ids map[string]string) error {
		c.record.DemoGroups = ids
		return c.record.save(c.dir)
	})
	return c.controller, nil
}

// ShowOn makes a controller report what the clients of the loads see.
func (d *Driver) ShowOn(c *control.Controller) {
	c.ShowLoads(func() (all []control.Totals) {
		for i, l := range d.loads {
			all = append(all, control.TotalsOf(d.file.Load[i].Name, &l.Tally))
		}
		return all
	})
	c.ShowSlots(d.slots)
}

// restart starts a member again on its data directory and its HTTP port.
func (c *Cluster) restart(i int, links livenet.Links) (*control.Instance, error) {
	o := c.started[i]
	o.NewCluster = false
	o.HTTPBarrier = nil
	o.Links = links
	// Put only running nodes into Join, since another cluster may have taken the address of a
	// stopped member.
	o.Join = c.controller.Seeds()
	o.HTTP = withPortOf(o.HTTP, c.Members[i].Addresses().HTTP)
	// If the identity cannot be read, go on: the starting node reports that error.
	if self, err := loadIdentity(o.DataDir); err == nil && self.fresh() && o.Join == nil {
		return nil, errors.New("its directory is empty, and it has no running node to join: start another node first")
	}
	m, err := c.startMember(o)
	if err != nil {
		return nil, err
	}
	instance, err := instanceOf(m)
	if err != nil {
		return nil, errors.Join(err, m.Close())
	}
	return instance, nil
}

// reservePort chooses a free port, and keeps it reserved for a node even while that node is down.
// It does so by leaving an idle connection open on the port. The operating system then does not
// give the port to a program that requests any free port. It still refuses new connections to the
// port, and lets the node listen on it.
func (c *Cluster) reservePort(address string) (string, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return "", err
	}
	defer listener.Close()
	address = withPortOf(address, listener.Addr().String())
	dialListener := func() (net.Conn, error) { return net.Dial("tcp", address) }
	for _, open := range []func() (net.Conn, error){dialListener, listener.Accept} {
		conn, err := open()
		if err != nil {
			return "", err
		}
		c.reserved = append(c.reserved, conn)
	}
	return address, nil
}

// withPortOf returns the IP address of address with the port of other. Both must be a valid
// ip:port.
func withPortOf(address, other string) string {
	return netip.AddrPortFrom(netip.MustParseAddrPort(address).Addr(), netip.MustParseAddrPort(other).Port()).String()
}

func instanceOf(m Member) (*control.Instance, error) {
	i := &control.Instance{
		PID:       m.PID(),
		Addresses: []string{m.Addresses().Raft, m.Addresses().Gossip},
		Seed:      m.Addresses().Gossip,
		Close:     m.Close,
	}
	switch m := m.(type) {
	case inProcess:
		i.Call, i.Failed, i.Kill, i.Pause = m.Agent().Call, m.failed, m.kill, m.pause
	case *Process:
		i.Call, i.Failed, i.Kill, i.Pause = m.pipe.Call, m.failed, m.Kill, m.pause
	default:
		return nil, fmt.Errorf("node %s is a %T, which cannot be controlled", m.Name(), m)
	}
	return i, nil
}

// reportOf asks a member for its groups, its voters and the rest of its status.
func reportOf(ctx context.Context, m Member) (*control.Report, error) {
	instance, err := instanceOf(m)
	if err != nil {
		return nil, err
	}
	return instance.Call(ctx, control.Call{})
}

// Agent returns the object through which a [control.Controller] inspects this node and injects its
// faults.
func (n *Node) Agent() control.Agent {
	return control.Agent{
		Node: n.Node, Meter: n.meter, Host: n.host, Digester: &n.digester, Verdicts: n.verdicts,
		ModeChanges: n.modeChanges, Barrier: n.barrier, NoPrincipals: n.noPrincipals,
	}
}

// kill ends the node like kill -9. It breaks the node's connections, if faults are allowed, and freezes its Raft
// store. Only then does it shut the node down.
func (n *Node) kill() {
	if n.host != nil {
		n.host.Close()
	}
	n.store.Freeze()
	_ = n.Close() // Errors do not matter, since a killed process would not have closed anything.
}

// pause simulates a stopped process: it blocks every use of the node's sockets, and blocks its
// goroutines at the next named point in the node's code. A controller calls it only if faults are
// allowed, so n.host is not nil.
func (n *Node) pause() (resume func(), err error) { return n.host.Pause(), nil }
