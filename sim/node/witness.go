package node

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
)

// Witness receives the inputs and outputs of a node's applier, throttle and coordinator,
// so that checks need not trust what these report about themselves. Its methods are
// called concurrently and must not block.
type Witness interface {
	// Applying is called before the applier applies a state.
	Applying(*cluster.State)
	// Acknowledged is called before the node confirms that it has applied a version.
	Acknowledged(version uint64)
	// RulesRefreshed is called when the rules in use are at least as new as a version.
	RulesRefreshed(version uint64)
	// Searching is called before the coordinator gets a search, done after it returns.
	Searching(context.Context, coordinator.Request) (done func(*coordinator.Response, error))
	// Sending is called with each request that a search sends to another node.
	Sending(search, to string, request any)
	// ShardCompleted is called before a shard task is counted for its group.
	ShardCompleted(group string)
}

// noWitness is the [Witness] of a node that is not checked.
type noWitness struct{}

func (noWitness) Applying(*cluster.State)    {}
func (noWitness) Acknowledged(uint64)        {}
func (noWitness) RulesRefreshed(uint64)      {}
func (noWitness) Sending(_, _ string, _ any) {}
func (noWitness) ShardCompleted(string)      {}

func (noWitness) Searching(context.Context, coordinator.Request) func(*coordinator.Response, error) {
	return func(*coordinator.Response, error) {}
}

// beforeApply is the applier's gate.
func (n *Node) beforeApply(ctx context.Context, next *cluster.State, committed time.Time) {
	if n.managerLast() {
		n.holdBack(ctx, next, committed)
	}
	n.remotes.Update(next.Remotes())
	n.config.Witness.Applying(next)
}

// acknowledge waits until this node has applied a version.
func (n *Node) acknowledge(ctx context.Context, version uint64) error {
	err := n.applier.Wait(ctx, version)
	if err == nil {
		n.config.Witness.Acknowledged(version)
	}
	return err
}

// loadRules makes the coordinator use the rules of the published state.
func (n *Node) loadRules() {
	version := n.State().Version()
	n.coordinator.RefreshRules()
	n.config.Witness.RulesRefreshed(version)
}

// shardCompleted counts a shard task that has ended.
func (n *Node) shardCompleted(group string) {
	n.config.Witness.ShardCompleted(group)
	n.throttle.Completed(group)
}
