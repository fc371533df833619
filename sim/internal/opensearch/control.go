package opensearch

import (
	"context"
	"fmt"
	"net/http"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// Do sends a request to a node, and returns the body of the response. body is JSON, or "" for no
// body. A response with a status over 299 is an error.
func (c *Cluster) Do(ctx context.Context, node, method, path, body string) ([]byte, error) {
	client := load.Client{HTTP: http.DefaultClient}
	reply := client.DoAt(ctx, c.URLs[node], load.Message{Method: method, Path: path, Body: body})
	if reply.Err != nil {
		return nil, reply.Err
	}
	if reply.Status > 299 {
		return reply.Body, fmt.Errorf("%s %s: %d %s: %s",
			method, path, reply.Status, http.StatusText(reply.Status), reply.Body)
	}
	return reply.Body, nil
}
