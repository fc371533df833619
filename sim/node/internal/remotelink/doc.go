// Package remotelink carries requests between clusters. Start reading at [Pool], which keeps a
// node's connections to the gateway nodes of remote clusters; [Server] is the other end.
//
//	pool := remotelink.NewPool(ctx, dial)
//	pool.Update(state.Remotes())
//	conn, err := pool.Get(ctx, "far")
//	response, err := conn.Call(ctx, request)
//
// As in OpenSearch, requests share long-lived connections and have neither a timeout nor a
// cancellation: a request to a silent node waits until its connection breaks.
//
// net/rpc is not used because it holds a mutex while it writes, and a goroutine that waits for a mutex
// stops the virtual clock of a simulation (a testing/synctest bubble). The multiplexer yamux does not
// run in such a bubble at all.
package remotelink
