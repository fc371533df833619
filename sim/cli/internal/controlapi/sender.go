package controlapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// runningNode returns the status of the named node, and fails if that node has no report, as when it is down. A
// paused or starting node is accepted. The name may be "leader". If it is "", the result is the leader or, if there
// is none, the first node in the state [control.Running].
func runningNode(status *control.Status, name string) (*control.NodeStatus, error) {
	if name == scenario.Leader {
		if name = status.ResolveLeader(); name == "" {
			return nil, errors.New(status.Quorum)
		}
	}
	n := status.DefaultNode()
	if name != "" {
		n = status.Node(name)
	}
	var names []string
	for _, other := range status.Nodes {
		names = append(names, other.Name)
	}
	switch {
	case n == nil && (name == "all" || strings.HasPrefix(name, "owner of ")):
		return nil, control.Invalid("a burst goes to one node: want one of %s, or leader, but got %.40q", strings.Join(names, ", "), name)
	case n == nil && name != "":
		return nil, control.Invalid("unknown node %.40q: want one of %s, or leader", name, strings.Join(names, ", "))
	case n == nil:
		return nil, errors.New("no node is ready")
	case n.Report == nil:
		return nil, fmt.Errorf("node %s is not running", n.Name)
	}
	return n, nil
}

// sender returns a function that sends requests to a node with the caller's credentials.
func (s *server) sender(r *http.Request, n *control.NodeStatus) func(load.Message) load.Reply {
	send := senderAs(r, s.Nodes)
	return func(m load.Message) load.Reply { return send(r.Context(), n.URL, m) }
}

// senderAs is like [server.sender], but the returned function takes the context and the node's URL with each
// request.
func senderAs(r *http.Request, via *http.Client) func(ctx context.Context, nodeURL string, m load.Message) load.Reply {
	client := &load.Client{HTTP: via}
	client.User, client.Password, _ = r.BasicAuth()
	return func(ctx context.Context, nodeURL string, m load.Message) load.Reply {
		if m.User == client.User && client.Password != "" {
			m.User = "" // The login already names this user, so no impersonation header is needed.
		}
		return client.DoAt(ctx, nodeURL, m)
	}
}

// errorOfReply returns the error of a node's response, with its root cause or first shard failure.
func errorOfReply(reply load.Reply) error {
	if reply.Status == 0 {
		return &Error{cause{"the connection to the node was lost: outcome unknown"}, http.StatusBadGateway}
	}
	var body struct {
		Error struct {
			RootCause []cause `json:"root_cause"`
			CausedBy  cause   `json:"caused_by"` // the only place where a failure of the fetch phase gives its reason
		}
		Shards struct {
			Total, Failed int
			Failures      []struct{ Reason cause }
		} `json:"_shards"`
	}
	_ = json.Unmarshal(reply.Body, &body) // A body of another form adds no cause, so the error is ignored.
	if shards := body.Shards; len(shards.Failures) > 0 {
		return fmt.Errorf("%d of %d shards failed: %s", shards.Failed, shards.Total, shards.Failures[0].Reason.Reason)
	}
	err := errorOf(reply.Status, reply.Body)
	if roots := body.Error.RootCause; len(roots) > 0 && roots[0].Reason != "" && roots[0] != err.Cause {
		err.Cause.Reason += ": " + roots[0].Reason
	} else if by := body.Error.CausedBy; by.Reason != "" && by != err.Cause {
		err.Cause.Reason += ": " + by.Reason
	}
	return err
}
