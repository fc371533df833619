package datanode

import "github.com/wlmsim/wlmsim/cluster"

// Threads are the network threads of a node, as far as they affect its search pool.
//
// If a search has more shards on a node than max_concurrent_shard_requests, each response lets
// OpenSearch send the next request to that node. If the response arrives on the thread that sent
// its request, OpenSearch sends the next one from a task in the search pool, to keep the stack
// short. That task has no service time but occupies a queue slot, even in a full queue. Under
// overload such tasks can be a quarter of a queue: more searches are rejected, and the others
// are faster.
type Threads struct {
	Count     int // Count is the number of threads, one for each processor.
	responses int // responses counts the shard responses from other nodes so far.
}

// Same reports whether a shard response arrives on the thread that sent its request. For a local shard,
// that happens only if the search pool rejected the request. For shards on other nodes, it happens once
// in every Count responses, because connections are spread over the threads and used round-robin.
func (t *Threads) Same(local, rejected bool) bool {
	if local {
		return rejected
	}
	t.responses++
	return t.responses%t.Count == 0
}

// Defer is called after a shard response. If OpenSearch would send the next shard request from a task in
// the search pool (see [Threads]), Defer queues such a task, and returns a channel that receives the
// queue length once the task has run. Otherwise it returns nil.
func (d *DataNode) Defer(local bool, failure *cluster.Error) (queueLen <-chan int) {
	d.mu.Lock()
	same := d.threads.Same(local, failure != nil && failure.Kind == cluster.TooMany)
	d.mu.Unlock()
	if !same {
		return nil
	}
	done, _ := d.pool.submit(&job{searches: []shardSearch{{state: planned}}, forced: true}, 0) // A forced job is never rejected.
	return done
}
