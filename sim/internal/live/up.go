package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/internal/breaker"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// Options configure a cluster.
type Options struct {
	Nodes   int     // 1 to [MaxNodes] nodes m1, m2 and so on, all of them managers and data nodes
	Places  []Place // used instead of Nodes and Coordinators if set; the first node must be a manager
	HTTP    string  // host:port of the first node; the others use the following ports, or free ones for port 0
	DataDir string  // default: a temporary directory, which Close removes
	// Process, if set, starts a node in a separate process. By default all nodes
	// run in this process.
	Process func(NodeOptions) (Member, error)
	Node    NodeOptions // options for every node; see [Up] for those that it sets

	Coordinators int // coordinating-only nodes c1, c2 and so on, in addition to Nodes
}

// Place is the name and the roles of a node to start.
type Place struct {
	Name  string
	Roles []cluster.Role
}

// MaxNodes is the maximum size of a cluster on one machine.
const MaxNodes = 99

// places returns the nodes to start.
func (o Options) places() ([]Place, error) {
	n := o.Nodes
	if o.Places != nil {
		n = len(o.Places)
	}
	if n < 1 || n > MaxNodes {
		return nil, OptionsError{fmt.Errorf("a cluster must have 1 to %d nodes, not %d", MaxNodes, n)}
	}
	if o.Coordinators < 0 || o.Coordinators > MaxNodes-n {
		return nil, OptionsError{fmt.Errorf("with a node count of %d, a cluster can have 0 to %d coordinators, not %d",
			n, MaxNodes-n, o.Coordinators)}
	}
	if o.Places == nil {
		places := make([]Place, n)
		for i := range places {
			places[i] = Place{"m" + strconv.Itoa(i+1), []cluster.Role{cluster.Manager, cluster.Data}}
		}
		for i := range o.Coordinators {
			places = append(places, Place{"c" + strconv.Itoa(i+1), []cluster.Role{cluster.CoordinatingOnly}})
		}
		return places, nil
	}
	if !slices.Contains(o.Places[0].Roles, cluster.Manager) {
		return nil, OptionsError{fmt.Errorf("the first node, %s, must be a manager", o.Places[0].Name)}
	}
	return o.Places, nil
}

// Member is a node of a cluster that [Up] started.
type Member interface {
	Name() string
	Addresses() Addresses
	// Ready waits until the node has the current cluster state, and returns the leader's name. It fails if the node
	// stops before it is ready.
	Ready(context.Context) (leader string, err error)
	// Propose applies a command to the cluster. If the cluster rejects it, the
	// error is a *cluster.Error.
	Propose(context.Context, cluster.Command) error
	// PID returns the id of the node's process.
	PID() int
	Close() error
}

// inProcess is a [Member] in this process.
type inProcess struct{ *Node }

func (m inProcess) Addresses() Addresses { return m.Node.Addresses }
func (m inProcess) PID() int             { return os.Getpid() }

func (m inProcess) Ready(ctx context.Context) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ready := make(chan error, 1)
	go func() { ready <- m.Node.Ready(ctx) }() // ends with ctx
	select {
	case err := <-ready:
		return m.Leader(), err
	case err := <-m.failed:
		return "", err
	}
}

func (m inProcess) Propose(ctx context.Context, c cluster.Command) error {
	_, err := m.Node.Propose(ctx, c)
	return err
}

// Cluster is a running cluster.
type Cluster struct {
	Members   []Member
	Places    []Place              // each member's name and roles, in the order of Members
	Leader    string               // name of the leader that the last of Members saw when it became ready
	Restarted bool                 // the cluster in the data directory had been ready before
	form      cluster.DimensionKey // decides which JSON key, "by" or "attribute", new groups' limits use
	temporary string               // folder that Close removes
	dir       string
	record    record // as stored in dir, unless unsaved is set
	unsaved   bool   // CreateIndex has yet to save record
	resumed   bool   // the cluster was populated before this start

	reserved    []net.Conn // see reservePort
	startMember func(NodeOptions) (Member, error)
	started     []NodeOptions       // the options with which each member was first started
	controller  *control.Controller // owns the nodes once [Cluster.Control] has been called; nil before
	barrier     *control.Barrier    // may be nil
}

// Up starts a cluster and waits until every node is ready. If it fails, it stops all nodes again.
// In each node's options, Up sets Name, Roles, HTTP, DataDir, Join and NewCluster. For nodes in
// this process, it also sets REST.Documents, and gives each a share of REST.Breaker, or of a new one if that is nil.
func Up(ctx context.Context, o Options) (*Cluster, error) {
	places, err := o.resolve(ctx)
	if err != nil {
		return nil, err
	}

	if o.Process == nil {
		o.Node.REST.Documents = documents.NewStore(documents.Capacity)
		o.Node.REST.Breaker = cmp.Or(o.Node.REST.Breaker, breaker.New(breaker.DefaultLimit))
		o.Process = func(n NodeOptions) (Member, error) {
			started, err := StartNode(n)
			return inProcess{started}, err
		}
	}

	c := &Cluster{Places: places, form: o.Node.Profile.Switches.DimensionKey, startMember: o.Process, barrier: o.Node.HTTPBarrier}
	if o.DataDir == "" {
		dir, err := os.MkdirTemp("", "wlmsim-up-")
		if err != nil {
			return nil, err
		}
		o.DataDir, c.temporary = dir, dir
	}

	if err := c.start(ctx, o); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Check returns the error that [Up] would return for the number of nodes, the host name in HTTP or the data
// directory. It starts nothing.
func (o Options) Check(ctx context.Context) error {
	places, err := o.resolve(ctx)
	if err != nil {
		return err
	}
	return checkDataDir(o.DataDir, places)
}

// resolve replaces a host name in o.HTTP with its address, and returns the nodes to start.
func (o *Options) resolve(ctx context.Context) ([]Place, error) {
	places, err := o.places()
	if err != nil {
		return nil, err
	}
	if o.HTTP, err = o.Node.resolver.ResolveOne(ctx, o.HTTP); err != nil {
		return nil, OptionsError{fmt.Errorf("HTTP %w", err)}
	}
	return places, nil
}

// checkDataDir returns an error if these nodes cannot start from a data directory, or if one of them is running there.
func checkDataDir(dir string, places []Place) error {
	if dir == "" {
		return nil
	}
	founded, nodes, err := loadRecord(dir, places)
	if err != nil {
		return err
	}
	if err := founded.check(dir, nodes, places); err != nil {
		return err
	}
	for _, p := range places {
		if _, err := os.Stat(filepath.Join(dir, p.Name, lockFile)); err != nil {
			// Skip a directory without a lock file, because trying the lock would create that file.
			continue
		}
		lock, err := lockFolder(filepath.Join(dir, p.Name))
		if err != nil {
			return fmt.Errorf("node %s: %w", p.Name, err)
		}
		if err := lock.Close(); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) start(ctx context.Context, o Options) error {
	founded, nodes, err := loadRecord(o.DataDir, c.Places)
	if err != nil {
		return err
	}
	if err := founded.check(o.DataDir, nodes, c.Places); err != nil {
		return err
	}

	c.Restarted = founded.wasReady
	// Save the planned nodes of a new cluster before starting any. If this process is killed midway, the next
	// start then also knows the nodes that had not started yet.
	if len(founded.Managers) == 0 {
		founded = record{Roles: record{}.with(c.Places).Roles, Unpopulated: true}
		if err := founded.save(o.DataDir); err != nil {
			return err
		}
	}
	// Raise the format of a stored cluster before any node writes. Leave it alone if the nodes are still running,
	// since their release could then not start them again.
	if founded.wasReady && founded.Format < dataFormat {
		if err := checkDataDir(o.DataDir, c.Places); err != nil {
			return err
		}
		if err := founded.save(o.DataDir); err != nil {
			return err
		}
	}
	if err := c.startMembers(ctx, o, len(founded.Managers) == 0, nodes); err != nil {
		return err
	}

	// If the cluster has run before, check its voters while waiting for it, and stop waiting if they cannot form a
	// quorum. Such a cluster would never be ready.
	waiting, stop := context.WithCancel(ctx)
	var noQuorum error
	var checking sync.WaitGroup
	if len(founded.Managers) > 0 {
		checking.Go(func() {
			unavailable := founded.unavailable(o.DataDir, nodes, c.Places)
			if noQuorum = c.checkVoters(waiting, unavailable, o.Node.Log); noQuorum != nil {
				stop()
			}
		})
	}
	err = c.awaitReady(waiting)
	stop()
	checking.Wait()
	if err != nil {
		return cmp.Or(noQuorum, err)
	}

	// Drop the stored nodes that have never run. A failed first start may have planned them, but they are not
	// members.
	if !founded.wasReady {
		maps.DeleteFunc(founded.Roles, func(name string, _ []cluster.Role) bool { return nodes[name].fresh() })
	}
	c.dir = o.DataDir
	c.record = founded.with(c.Places)
	c.resumed = !founded.Unpopulated
	// wlmsim up, which alone has a barrier, creates its default index only in a cluster that was never ready. So such
	// a cluster must not count as ready until it has an index, or an interrupt now would leave it without one.
	c.unsaved = c.barrier != nil && !c.Restarted && !c.resumed
	if c.unsaved {
		return nil
	}
	return c.record.save(c.dir)
}

// awaitReady waits until every member is ready, and sets the leader. It gives up as soon as one
// member fails, since the others may need its vote.
func (c *Cluster) awaitReady(ctx context.Context) error {
	untilFailure, giveUp := context.WithCancel(ctx)
	defer giveUp()
	errs := make([]error, len(c.Members))
	leaders := make([]string, len(c.Members))
	var waiting sync.WaitGroup
	for i, m := range c.Members {
		waiting.Go(func() {
			leader, err := m.Ready(untilFailure)
			leaders[i] = leader
			if err == nil {
				c.barrier.Progress()
			}
			abandoned := errors.Is(err, context.Canceled) && ctx.Err() == nil
			if err != nil && !abandoned {
				errs[i] = fmt.Errorf("node %s is not ready: %w", m.Name(), err)
				giveUp()
			}
		})
	}
	waiting.Wait()
	c.Leader = leaders[len(leaders)-1]
	return errors.Join(errs...)
}

// startMembers starts the nodes. nodes has their stored identities, by name. In an existing cluster, the nodes
// with an empty directory start last, so that they can join through nodes that are running. They must not join
// through a stored address, because another cluster may have taken it.
func (c *Cluster) startMembers(ctx context.Context, o Options, newCluster bool, nodes map[string]identity) error {
	var first, last []int
	for i, place := range c.Places {
		if newCluster || !nodes[place.Name].fresh() {
			first = append(first, i)
		} else {
			last = append(last, i)
		}
	}

	members := make([]Member, len(c.Places))
	c.started = make([]NodeOptions, len(c.Places))
	for _, i := range append(first, last...) {
		// Start no further node after Ctrl-C, which has also ended any processes that the node would join.
		if err := ctx.Err(); err != nil {
			return err
		}
		n := o.Node
		n.Name, n.Roles = c.Places[i].Name, c.Places[i].Roles
		n.DataDir = filepath.Join(o.DataDir, n.Name)
		n.NewCluster = newCluster && i == 0
		if n.REST.Breaker != nil {
			n.REST.Breaker = n.REST.Breaker.Share(len(c.Places))
		}
		n.Join = nil
		for _, running := range c.Members {
			n.Join = append(n.Join, running.Addresses().Gossip)
		}

		var err error
		if n.HTTP, err = nthAddress(o.HTTP, i); err != nil {
			return err
		}
		// If faults are allowed, reserve the HTTP port, so that no other program gets it while a fault has stopped
		// the node. The reservation has only been tried on Linux.
		if n.Links != nil && runtime.GOOS == "linux" && netip.MustParseAddrPort(n.HTTP).Port() == 0 {
			if n.HTTP, err = c.reservePort(n.HTTP); err != nil {
				return fmt.Errorf("node %s: reserve an HTTP port: %w", n.Name, err)
			}
		}

		m, err := o.Process(n)
		if err != nil {
			return fmt.Errorf("node %s: %w", n.Name, err)
		}
		members[i] = m
		c.started[i] = n
		c.Members = append(c.Members, m) // Close must stop this node if a later one fails to start.
		if c.barrier != nil {
			instance, err := instanceOf(m)
			if err != nil {
				return err
			}
			c.barrier.Add(n.Name, instance)
		}
	}
	c.Members = members
	return nil
}

// nthAddress adds n to the port of a resolved address. Port 0, which means any free port, stays 0.
func nthAddress(address string, n int) (string, error) {
	first := netip.MustParseAddrPort(address)
	port := int(first.Port()) + n
	if first.Port() == 0 {
		port = 0
	}
	if port > 65535 {
		return "", OptionsError{fmt.Errorf("HTTP address %q: node %d would need port %d, above 65535",
			address, n+1, port)}
	}
	return netip.AddrPortFrom(first.Addr(), uint16(port)).String(), nil
}

// CreateIndex creates an index unless one of that name exists.
func (c *Cluster) CreateIndex(ctx context.Context, x cluster.CreateIndex) error {
	err := c.create(ctx, &x)
	if err != nil && cluster.KindOf(err) != cluster.ResourceExists {
		return err
	}
	if !c.unsaved {
		return nil
	}
	c.unsaved = false
	return c.record.save(c.dir)
}

// Close stops all nodes, in reverse order, and removes the temporary folder.
func (c *Cluster) Close() error {
	var errs []error
	for _, conn := range c.reserved {
		_ = conn.Close() // Nothing was written to it, so an error does not matter.
	}
	if c.controller != nil {
		errs = append(errs, c.controller.Close())
	} else {
		for _, m := range slices.Backward(c.Members) {
			errs = append(errs, m.Close())
		}
	}
	if c.temporary != "" {
		errs = append(errs, os.RemoveAll(c.temporary))
	}
	return errors.Join(errs...)
}
