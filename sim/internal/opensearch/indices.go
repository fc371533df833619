package opensearch

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// documents is the number of documents in each index. It equals the default number of hits of a search, so that a
// search fetches hits from most shards.
const documents = scenario.DefaultSize

// createIndices creates the indices of a file, with each shard on the nodes that have it in the simulator.
func (c *Cluster) createIndices(ctx context.Context, f *scenario.File) error {
	data := slices.Sorted(slices.Values(f.NodesWith(cluster.Data)))
	for _, x := range f.Cluster.CreateIndices() {
		var shards []string
		for shard := range x.Shards {
			var copies []string
			for i := range min(1+x.Replicas, len(data)) {
				copies = append(copies, data[(x.FirstNode+shard+i)%len(data)])
			}
			shards = append(shards, strings.Join(copies, " "))
		}
		if err := c.createIndex(ctx, x.Name, f.Cluster.Indices[x.Name], shards); err != nil {
			return err
		}
	}
	return nil
}

// createIndex creates an index with documents and waits for its shards. shards has the value of Placement.NODES.
func (c *Cluster) createIndex(ctx context.Context, name string, x scenario.Index, shards []string) error {
	var body struct {
		Settings map[string]any `json:"settings"`
	}
	if err := json.Unmarshal([]byte(load.IndexBody(&x)), &body); err != nil {
		return err
	}
	body.Settings["wlmsim.nodes"] = shards
	// Disable the request cache. For a search without hits, it stores the shard's response together with the node's
	// queue length at that time. Adaptive replica selection would keep using that stale length.
	body.Settings["requests.cache.enable"] = false
	if _, err := c.Do(ctx, founder, http.MethodPut, "/"+name, load.JSON(body)); err != nil {
		return err
	}
	var bulk strings.Builder
	for i := range documents {
		fmt.Fprintf(&bulk, "{\"index\": {\"_id\": \"%d\"}}\n{}\n", i+1)
	}
	if _, err := c.Do(ctx, founder, http.MethodPost, "/"+name+"/_bulk?refresh=true", bulk.String()); err != nil {
		return err
	}
	_, err := c.Do(ctx, founder, http.MethodGet, "/_cluster/health/"+name+"?wait_for_status=green&timeout=2m", "")
	return err
}
