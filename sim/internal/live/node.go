package live

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/lockfile"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/node"
)

// Addresses are a node's listen addresses, each ip:port.
type Addresses struct {
	HTTP   string `json:"http"`
	Raft   string `json:"raft"`
	Gossip string `json:"gossip"`
}

// Node is a running node with its addresses.
type Node struct {
	*node.Node
	Addresses   Addresses
	failed      chan error
	folder      *lockfile.Lock
	store       *replica.Store
	meter       *control.Meter
	verdicts    *control.Verdicts
	modeChanges *control.ModeChanges
	digester    control.Digester
	host        *livenet.Host // nil unless faults are allowed
	barrier     *control.Barrier

	noPrincipals bool
}

// Close stops the node without leaving the cluster, and unlocks its data folder.
func (n *Node) Close() error {
	if n.host != nil {
		defer n.host.Close()
	}
	return errors.Join(n.Node.Close(), n.folder.Close())
}

// Failed returns a channel that receives an error if the node can no longer be a
// member: another node has its name, or its replica has stopped. The caller must
// still close the node.
func (n *Node) Failed() <-chan error { return n.failed }

// StartNode starts a node. It returns when the node listens; [node.Node.Ready]
// waits until it is part of a cluster.
func StartNode(o NodeOptions) (_ *Node, err error) {
	exact.Randomize()
	o, err = o.withDefaults().resolved()
	if err != nil {
		return nil, err
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	raftTLS, httpTLS, err := o.Security.tlsConfigs()
	if err != nil {
		return nil, OptionsError{err}
	}

	if err := os.MkdirAll(o.DataDir, 0o700); err != nil {
		return nil, err
	}
	folder, err := lockFolder(o.DataDir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, folder.Close())
		}
	}()
	remembered, err := o.claimIdentity()
	if err != nil {
		return nil, err
	}

	o.Raft = cmp.Or(o.Raft, defaultRaft(o.Gossip, remembered))
	o.warnUnlessCertified(raftTLS)
	s, err := listen(o, remembered)
	if err != nil {
		return nil, err
	}

	// Save the identity before Raft opens its log. A later start would treat a log without an identity as a
	// damaged directory. Saving also raises the directory's format, which keeps earlier releases away from the
	// records that this process is about to write.
	seed := randomSeed()
	self := o.updatedIdentity(remembered, s.addresses, seed)
	if err := self.save(o.DataDir); err != nil {
		return nil, errors.Join(err, s.close())
	}
	peers := &peerWriter{dir: o.DataDir, self: self, log: o.Log}

	c := o.nodeConfig(self, seed)
	c.OnMembers = peers.update
	host := o.addNetworks(&c, s, raftTLS, httpTLS)
	n := &Node{
		Addresses:   s.addresses,
		failed:      make(chan error, 1),
		folder:      folder,
		store:       c.Store,
		meter:       new(control.Meter),
		verdicts:    new(control.Verdicts),
		modeChanges: new(control.ModeChanges),
		host:        host,
		barrier:     o.HTTPBarrier,

		noPrincipals: o.REST.NoPrincipals,
	}
	n.addCallbacks(&c, o)

	n.Node, err = node.Start(c)
	if err != nil {
		if host != nil {
			host.Close()
		}
		return nil, recovery(o.DataDir, err)
	}
	peers.node.Store(n.Node)
	return n, nil
}

// claimIdentity returns the identity in the data directory, which the caller has locked. It fails if the
// directory is damaged, belongs to another node, or contradicts o.Join or o.NewCluster (see
// [NodeOptions.checkFirstStart]).
func (o NodeOptions) claimIdentity() (identity, error) {
	remembered, err := loadIdentity(o.DataDir)
	if err != nil {
		return identity{}, recovery(o.DataDir, err)
	}
	if remembered.Name != "" && remembered.Name != o.Name {
		return identity{}, OptionsError{fmt.Errorf("directory %s belongs to node %q, not to %q",
			o.DataDir, remembered.Name, o.Name)}
	}
	if err := o.checkFirstStart(remembered); err != nil {
		return identity{}, err
	}
	return remembered, nil
}

// updatedIdentity returns the identity to store for this start. If the node has no ID yet, a new one is
// derived from seed.
func (o NodeOptions) updatedIdentity(remembered identity, addresses Addresses, seed uint64) identity {
	self := remembered
	self.Name = o.Name
	self.PID = os.Getpid()
	self.Roles = o.Roles
	self.Raft = addresses.Raft
	self.Gossip = addresses.Gossip
	// Store the addresses to join only at the first start, or while the node is still trying to join. A node
	// that is already a member must not remember a mistaken --join.
	if self.fresh() || (len(self.Join) > 0 && len(o.Join) > 0) {
		self.Join = o.Join
	}
	if self.ID == "" {
		self.ID = node.NewID(seed)
	}
	return self
}

// randomSeed returns the seed of a series of IDs. It avoids math/rand, because the deterministic build can
// give that package a fixed seed.
func randomSeed() uint64 {
	var seed [8]byte
	rand.Read(seed[:])
	return binary.BigEndian.Uint64(seed[:])
}

// recovery adds instructions to an error about a damaged data folder.
func recovery(dir string, err error) error {
	if _, damaged := errors.AsType[*replica.DamagedError](err); !damaged {
		return err
	}
	return fmt.Errorf("%w; if the cluster has other managers, move %s away and restart with an empty "+
		"directory to recover the state from them; otherwise, restore the directory from a backup", err, dir)
}
