package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/cluster"
)

// [Replica.ClusterID] returns one of these placeholders until the replica knows its cluster's ID.
const (
	// NoCluster means that the store is empty, and the replica has not learned a cluster ID from a peer.
	NoCluster = "_new_"
	// UnknownCluster means that the store has data but no cluster ID yet, as after an upgrade from a
	// release without cluster IDs.
	UnknownCluster = "_na_"
)

// keyClusterID is the key of the cluster ID in raft's stable store. The log has the ID too, but that
// copy comes too late after a restart: raft applies the log only once there is a leader, and the replica
// needs the ID before that, to decide which connections to accept.
var keyClusterID = []byte("ClusterID")

func isID(clusterID string) bool {
	return clusterID != "" && clusterID != NoCluster && clusterID != UnknownCluster
}

// ClusterID returns the ID of this replica's cluster, or the placeholder [NoCluster] or
// [UnknownCluster]. Once it has returned a real ID, the result never changes.
func (r *Replica) ClusterID() string { return *r.clusterID.Load() }

func (r *Replica) loadClusterID() error {
	stored, err := r.disk.getOptional(keyClusterID)
	if err != nil {
		return fmt.Errorf("read the cluster ID: %w", err)
	}
	empty, err := isEmpty(r.disk, r.disk)
	missing := UnknownCluster
	if empty {
		missing = NoCluster
	}
	r.clusterID.Store(new(cmp.Or(string(stored), missing)))
	return err
}

// bind sets the replica's cluster ID and writes it to disk, unless the replica has an ID already. If
// calls are concurrent, the first wins.
func (r *Replica) bind(clusterID string) error {
	old := r.clusterID.Load()
	if isID(*old) || !r.clusterID.CompareAndSwap(old, &clusterID) {
		return nil
	}
	defer r.cfg.OnChange()
	return r.disk.Set(keyClusterID, []byte(clusterID))
}

// onCommittedID is called by the state machine with the cluster ID of each new state. It stores the ID
// if the replica has none, and fails if the replica has a different one.
func (r *Replica) onCommittedID(clusterID string) error {
	if err := r.bind(clusterID); err != nil && !errors.Is(err, ErrClosed) {
		r.cfg.Log.Warn("cannot store the cluster ID; the next start recovers it from the log", "error", err)
	}
	if own := r.ClusterID(); own != clusterID {
		return fmt.Errorf("the store belongs to cluster %s, but its log to cluster %s", own, clusterID)
	}
	return nil
}

// Identify commits the cluster's ID to the replicated state, unless the state has an ID already. A
// leader must call it before it adds a server.
func (r *Replica) Identify(ctx context.Context) error {
	if r.State().UUID() != "" {
		return nil
	}
	command := &cluster.SetUUID{UUID: r.ClusterID()}
	if !isID(command.UUID) {
		command.UUID = r.cfg.NewClusterID
	}
	data, err := cluster.EncodeCommand(command)
	if err != nil {
		return err
	}
	if err := command.Validate(); err != nil {
		return err
	}
	return r.await(ctx, func() error {
		_, err := r.apply(data)
		return err
	})
}

// Adopt stores a peer's cluster ID as this replica's own, if it has none yet. A replica whose store has data
// accepts the ID only from a server in its raft configuration. Adopt blocks until the ID is written.
func (r *Replica) Adopt(peer Server, clusterID string) error {
	if !isID(clusterID) || r.ClusterID() == UnknownCluster && !r.isConfigured(peer) {
		return nil
	}
	return r.bind(clusterID)
}

// Admit returns an error unless peer belongs to this replica's cluster. clusterID is the result of the
// peer's own [Replica.ClusterID]. Admit reads only peer.Name and peer.ID, and does not block.
func (r *Replica) Admit(peer Server, clusterID string) error {
	own := r.ClusterID()
	switch {
	case clusterID == "":
		return errors.New("it runs an earlier release")
	case own == NoCluster, clusterID == NoCluster:
		return errors.New("one of the two nodes has not joined a cluster yet")
	case isID(own) && isID(clusterID) && own != clusterID:
		return fmt.Errorf("it belongs to cluster %s, and this node to cluster %s", clusterID, own)
	case (own == UnknownCluster || clusterID == UnknownCluster) && !r.isConfigured(peer):
		return errors.New("one of the two nodes has data but no cluster ID yet, and it is not among this node's stored members")
	}
	return nil
}

// isConfigured reports whether a peer is in raft's configuration. It compares the name and the store's ID.
// That ID is random, so it identifies a member even if names and addresses are reused.
func (r *Replica) isConfigured(peer Server) bool {
	started := r.disk.raft.Load()
	if started == nil {
		return false
	}
	servers := started.GetConfiguration().Configuration().Servers
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == peer.raftID() })
}
