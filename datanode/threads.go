package datanode

import "github.com/wlmsim/wlmsim/cluster"

// Threads are the network threads of a node, as far as they affect its search pool.
//
// If a search has more shards than it may ask a node for at a time, each answer lets OpenSearch
// send the next request to that node. If the answer arrives on the thread that sent its request,
// that is left to a task in the search pool, to keep the stack short. The task takes no time but a
// place in the queue, even in a full one. Under overload such tasks can be a quarter of a queue:
// more searches are refused, and the others are faster.
type Threads struct {
	Count   int // one for each processor
	answers int // from other nodes
}

// Same reports whether an answer arrives on the thread that sent the request. That is so if the
// node's own pool refuses it, and for one in Count answers of other nodes, whose connections are
// spread over the threads and used in turn.
func (t *Threads) Same(local, refused bool) bool {
	if local {
		return refused
	}
	t.answers++
	return t.answers%t.Count == 0
}

// Defer queues the task that [Threads] describes for the answer of a shard, or returns nil if it
// needs none. When the task has had its turn, the channel gets the length of the queue behind it.
func (d *DataNode) Defer(local bool, failure *cluster.Error) (behind <-chan int) {
	d.mu.Lock()
	same := d.threads.Same(local, failure != nil && failure.Kind == cluster.TooMany)
	d.mu.Unlock()
	if !same {
		return nil
	}
	return d.pool.submit(&job{searches: []shardSearch{{state: planned}}, forced: true}, 0)
}
