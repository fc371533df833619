package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
)

// RemoteNetwork connects a node with other clusters. With the zero value, no other cluster can be reached.
type RemoteNetwork struct {
	Listener net.Listener
	// Dial connects to the Listener of a node in another cluster. That node is identified by its gossip address.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Check returns an error for an address that Dial would reject. It may be nil.
	Check func(address string) error
}

func dialNowhere(context.Context, string) (net.Conn, error) {
	return nil, errors.New("the node has no transport for remote clusters")
}

// checkRemoteAddresses rejects a settings update that gives a remote cluster an address which this node
// could never dial.
func (n *Node) checkRemoteAddresses(c cluster.Command) error {
	put, ok := c.(*cluster.PutSettings)
	if !ok || n.config.Remote.Check == nil {
		return nil
	}
	for _, address := range put.RemoteAddresses() {
		if err := n.config.Remote.Check(address); err != nil {
			return cluster.Errorf(cluster.IllegalArgument, "%v", err)
		}
	}
	return nil
}

// remoteRequest is a request to another cluster. It is sent as JSON.
type remoteRequest struct {
	From, FromID string // From and FromID are the name and the ID of the coordinating node.
	coordinator.RemoteRequest
}

// remoteResponse is the response to a [remoteRequest]. At most one of Failed and Error is set.
type remoteResponse struct {
	coordinator.RemoteResponse
	Failed *coordinator.SearchError
	Error  *cluster.Error // Error is any error that is not a SearchError.
}

// remotes implements [coordinator.Remotes].
type remotes struct{ n *Node }

// Connect implements [coordinator.Remotes].
func (x remotes) Connect(ctx context.Context, alias string) error {
	_, err := x.n.remotes.Get(ctx, alias)
	return err
}

// Send implements [coordinator.Remotes].
func (x remotes) Send(
	ctx context.Context, alias string, r *coordinator.RemoteRequest,
) (*coordinator.RemoteResponse, error) {
	n := x.n
	gateway, err := n.remotes.Get(ctx, alias)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(remoteRequest{n.config.Name, n.config.ID, *r})
	if err != nil {
		return nil, err
	}

	n.config.Witness.Sending(r.Name, gateway.Node, r)
	n.reportMessage(n.config.Name, gateway.Node, r.Name, Sent)
	body, err = gateway.Call(ctx, body)
	n.reportAnswer(gateway.Node, r.Name, err)
	if err != nil {
		return nil, err
	}

	var response remoteResponse
	switch err := json.Unmarshal(body, &response); {
	case err != nil:
		return nil, fmt.Errorf("decode the response of remote cluster [%s]: %w", alias, err)
	case response.Failed != nil:
		return nil, response.Failed
	case response.Error != nil:
		return nil, response.Error
	}
	return &response.RemoteResponse, nil
}
