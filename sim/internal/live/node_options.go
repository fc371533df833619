package live

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/breaker"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// NodeOptions configure a node on this machine.
type NodeOptions struct {
	Name  string
	Roles []cluster.Role // default: cluster manager and data
	// HTTP, Raft and Gossip are the addresses to listen on, host:port; default: 127.0.0.1:0, and for Raft the
	// IP address of Gossip. Port 0 means any free port; Raft and Gossip keep that port across a restart, if it is
	// still free.
	HTTP, Raft, Gossip string
	// With an empty data folder, one of these is required: Join contains gossip
	// addresses of members, NewCluster starts a new cluster with this node. A host
	// name in Join is resolved at each attempt.
	Join           []string
	NewCluster     bool
	DataDir        string // required; created if it does not exist
	Security       Security
	Profile        wlm.Profile            // Its switches may have been changed. The zero value has no name, and none of the known bugs.
	Settings       cluster.SettingsChange // initial settings, used only for a new cluster
	REST           rest.Config            // see [node.Config]
	Processors     int                    // number of CPUs; 0 means the default of [datanode.Config]
	Workers, Queue int                    // search pool threads and queue capacity; 0 means the default
	Log            *slog.Logger           // nil: no log
	Timings        replica.Timings        // raft's heartbeat and snapshot settings
	// FailureDetection selects when a silent node counts as failed. All nodes of a cluster need the same
	// value. The default is [node.DetectOpenSearch].
	FailureDetection node.FailureDetection
	// If Links is not nil, faults can be injected into this node; see [Cluster.Control]. Its entries are the
	// partitions and latencies that are in force at the start.
	Links livenet.Links
	// HTTPBarrier, unless nil, wraps the node's HTTP listener. With it, wlmsim up keeps clients waiting until
	// the cluster is set up, and tracks the progress of the start.
	HTTPBarrier *control.Barrier
	// Observer, unless nil, follows the node's requests. It has no effect on a node in another process.
	Observer control.Observer

	resolver livenet.Resolver
}

func (o NodeOptions) withDefaults() NodeOptions {
	if o.REST.Breaker == nil {
		o.REST.Breaker = breaker.New(breaker.DefaultLimit)
	}
	o.REST.Version = o.Profile.Version
	o.HTTP = cmp.Or(o.HTTP, anyLoopbackPort)
	o.Gossip = cmp.Or(o.Gossip, anyLoopbackPort)
	o.FailureDetection = cmp.Or(o.FailureDetection, node.DetectOpenSearch)
	if len(o.Roles) == 0 {
		o.Roles = []cluster.Role{cluster.Manager, cluster.Data}
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return o
}

func (o NodeOptions) check() error {
	insecure := o.Security.check(len(o.REST.Users) > 0, o.HTTP, cmp.Or(o.Raft, o.Gossip), o.Gossip)
	if insecure == nil {
		insecure = o.checkJoin()
	}
	errs := []error{insecure, gossip.CheckName(o.Name), o.FailureDetection.Check()}
	if o.DataDir == "" {
		errs = append(errs, errors.New("a node needs a data directory"))
	}
	if o.Processors < 0 || o.Workers < 0 || o.Queue < 0 {
		errs = append(errs, fmt.Errorf(
			"processors (%d), workers (%d) and queue (%d) must each be positive, or 0 for the default",
			o.Processors, o.Workers, o.Queue))
	}
	for _, r := range o.Roles {
		switch {
		case r == cluster.CoordinatingOnly && len(o.Roles) > 1:
			errs = append(errs, fmt.Errorf("role %s cannot be combined with other roles", r))
		case r != cluster.Manager && r != cluster.Data && r != cluster.CoordinatingOnly:
			errs = append(errs, fmt.Errorf("unknown role %q: want %s or %s, or %s alone",
				r, cluster.Manager, cluster.Data, cluster.CoordinatingOnly))
		}
	}
	return optionsError(errors.Join(errs...))
}

// OptionsError reports invalid options. No node is left running: if [Up] finds the error after it has started
// nodes, it stops them again.
type OptionsError struct{ error }

// Unwrap returns the cause.
func (e OptionsError) Unwrap() error { return e.error }

func optionsError(err error) error {
	if err == nil {
		return nil
	}
	return OptionsError{err}
}

// checkFirstStart returns an error if the node would start a second cluster, or
// has neither a cluster to join nor a new one to start.
func (o NodeOptions) checkFirstStart(remembered identity) error {
	var why string
	switch {
	case o.NewCluster && len(o.Join) > 0:
		why = "cannot both join a cluster and start a new one"
	case o.NewCluster && !slices.Contains(o.Roles, cluster.Manager):
		why = "only a manager can start a new cluster: pass a member's gossip address to --join"
	case o.NewCluster && !remembered.fresh():
		why = fmt.Sprintf("directory %s shows that it is already a member of a cluster: start it without --new-cluster",
			o.DataDir)
	case !o.NewCluster && len(o.Join) == 0 && remembered.fresh():
		why = fmt.Sprintf("directory %s is empty: pass a member's gossip address to --join, or start a new cluster with --new-cluster",
			o.DataDir)
	default:
		return nil
	}
	return OptionsError{fmt.Errorf("node %q: %s", o.Name, why)}
}
