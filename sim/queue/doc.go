// Package queue simulates the searches of a scenario a hundred times faster than package
// world, for questions that take many runs.
//
//	f, err := scenario.Read("mine.yaml", "groups.dashboards.node_limit=2")
//	if err != nil {
//		return err
//	}
//	r, err := queue.Run(f, seed)
//	fmt.Println(r.Loads["dashboards"].Refused)
//
// One loop carries out the events of a run in order, and nothing waits. Arrivals, users,
// retries and service times are those of a full run with the same seed, since both take them
// from sim/internal/load and [datanode.Draws]. The throttle is package wlm, and the choice among
// the copies of a shard package coordinator's. What a search asks for is learned from a real
// coordinator, which carries out one of each kind beforehand. Nodes are search pools with a
// queue, which node.go has after package datanode; search.go and multi.go follow package coordinator. Their
// fan-out limits, failover and rejections are those of internal/dispatch, and engines_test.go
// compares the results with full runs.
//
// Left out are the steps and faults of the file, and with them races and the lag of state
// changes; messages that are lost, repeated or late; the round trip that opens a connection
// between two nodes; and limits on processors and memory. A node with many free
// workers starts on a request at once, and the answer takes the time of both messages.
package queue
