package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/node/internal/remotelink"
)

// serveGateway serves the cross-cluster search requests of other clusters until the node leaves or closes.
func (n *Node) serveGateway() {
	if l := n.config.Remote.Listener; l != nil {
		remotelink.Server{Hello: n.listGateways, Handle: n.handleRemote}.Serve(n.gatewayCtx, l)
	}
}

// listGateways returns the handshake message for another cluster that connects to this node. It lists
// the gateway nodes, to which that cluster may send requests. As in OpenSearch, these are all live nodes
// except dedicated cluster managers.
func (n *Node) listGateways() remotelink.Hello {
	hello := remotelink.Hello{Node: n.config.Name}
	for _, m := range n.gossip.Members() {
		if m.Alive && slices.ContainsFunc(m.Roles, func(role string) bool { return role != string(cluster.Manager) }) {
			hello.Gateways = append(hello.Gateways, m.Address)
		}
	}
	return hello
}

// handleRemote decodes and carries out a request of another cluster, and returns the encoded response.
func (n *Node) handleRemote(ctx context.Context, body []byte) []byte {
	var request remoteRequest
	var response remoteResponse
	err := json.Unmarshal(body, &request)
	if err == nil {
		n.reportMessage(request.From, n.config.Name, request.Name, Received)
		response.RemoteResponse, err = n.serveRemote(ctx, &request)
		n.reportMessage(n.config.Name, request.From, request.Name, Sent)
	}
	if failed, ok := errors.AsType[*coordinator.SearchError](err); ok {
		response = remoteResponse{Failed: failed}
	} else if err != nil {
		response = remoteResponse{Error: asClusterError(err)}
	}
	body, _ = json.Marshal(response) // If this fails, the sender reports that it cannot decode the empty body.
	return body
}

// serveRemote carries out a request of another cluster. The user who searched there is not passed on,
// so the search has no principal here.
func (n *Node) serveRemote(ctx context.Context, r *remoteRequest) (response coordinator.RemoteResponse, err error) {
	defer func() {
		if v := recover(); v != nil {
			n.logPanic("a cross-cluster request", r.Name, v)
			err = errors.New("the request ended unexpectedly; see the remote node's log")
		}
	}()

	release, err := n.handler.ReserveRemote(cmp.Or(r.Search, r.Locate))
	defer release()
	if notReady := n.notReady(); notReady != nil {
		// Report that the node is not ready even if ReserveRemote has failed too.
		return response, notReady
	}
	if err != nil {
		return response, err
	}

	switch {
	case r.Search != nil:
		r.Search.Stored = n.handler.StoredIndices(r.Search)
		response.Search, err = n.searcher.Search(ctx, *r.Search)
	case r.Locate != nil:
		response.Located, response.Missing, err = n.coordinator.Locate(n.State(), r.Locate)
	case r.Shards == nil:
		err = errors.New("unknown request: the sender runs a newer version")
	case r.Node == n.config.Name:
		response.Shards, err = n.data.Search(ctx, r.FromID, r.Shards)
	default:
		// Clear the parent task's number, which belongs to the other cluster. The data node would take
		// it for a task of this node, from which it gets the request.
		r.Shards.Task = 0
		response.Shards, err = peers{n}.Search(ctx, r.Node, r.Shards)
		if err != nil && cluster.KindOf(err) == "" {
			err = cluster.Errorf(wire.NodeNotConnected, "[%s] %v", r.Node, err)
		}
	}

	// Exporting the documents is costly, so it comes last: a throttled search never gets here.
	if search := cmp.Or(r.Search, r.Locate); search != nil && err == nil {
		response.Documents = n.handler.ExportDocuments(search)
	}
	return response, err
}
