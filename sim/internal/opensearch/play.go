package opensearch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// documents is the number of documents in each index. It equals the default number of hits of a search, so that a
// search fetches hits from most shards.
const documents = scenario.DefaultSize

// Play runs a scenario on real OpenSearch nodes. It starts the file's nodes from the jars in dir, runs the file's
// steps and loads on them, and stops the nodes. The file must have passed [Build.Playable]. It writes what it is
// doing to log. See [world.Play] for the result, whose profile is the version of OpenSearch.
func Play(
	ctx context.Context, f *scenario.File, dir string, o world.Options, log io.Writer,
) (r *result.Result, err error) {
	build, err := Open(dir)
	if err != nil {
		return nil, err
	}

	filled := f.Filled()
	roomForTasks(filled, f)
	fmt.Fprintf(log, "starting a %d-node OpenSearch %s cluster\n", len(filled.NodeNames()), build.Version)
	c, nodes, err := StartFor(ctx, filled, dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Stop()) }()

	fmt.Fprintf(log, "running %s in real time; m1 is %s\n", o.Path, nodes["m1"])
	if r, err = world.Play(ctx, filled, nodes, o); err != nil {
		return nil, err
	}

	r.Warn(engines.OpenSearch.Ignored(f, o.Profile)...)
	r.Profile = "OpenSearch " + build.Version
	args := []string{"run", o.Path, "--opensearch", dir}
	if r.Drawn != nil {
		// Put the seed into the repeat command, because the file has random values that another seed would change.
		args = append(args, "--seed", strconv.FormatUint(r.Seed, 10))
	}
	for _, assignment := range o.Set {
		args = append(args, "--set", assignment)
	}
	r.Repeat = result.Command(args...)
	return r, nil
}

// StartFor starts the nodes of a file and creates its indices. The file's defaults must have been filled in.
// StartFor returns the nodes' URLs by name, as [world.Play] expects them.
func StartFor(ctx context.Context, f *scenario.File, dir string) (c *Cluster, nodes map[string]string, err error) {
	if c, err = Start(ctx, configOf(f, dir)); err != nil {
		return nil, nil, err
	}
	nodes = map[string]string{}
	for i, name := range f.NodeNames() {
		nodes[name] = c.URLs[i]
	}
	for _, name := range slices.Sorted(maps.Keys(f.Cluster.Indices)) {
		if err := c.createIndex(ctx, name, f.Cluster.Indices[name]); err != nil {
			return nil, nil, errors.Join(err, c.Stop())
		}
	}
	return c, nodes, nil
}

// configOf returns the configuration of a file's nodes. The file's defaults must have been filled in.
func configOf(f *scenario.File, dir string) Config {
	c := Config{Dir: dir, Nodes: len(f.NodesWith(cluster.Manager)), Data: f.Cluster.Data, Settings: map[string]string{
		"thread_pool.search.size":       strconv.Itoa(f.Cluster.Workers),
		"thread_pool.search.queue_size": strconv.Itoa(f.Cluster.Queue),
		// Fix the number of transport threads, which by default depends on the machine. The number affects the
		// search queue. A search of more than five shards queues one more task for each shard response that arrives
		// on the thread that sent the request. With two threads, that is half of the responses.
		"transport.netty.worker_count": strconv.Itoa(f.Cluster.Processors),
		"scenario.initial_groups":      strconv.Itoa(len(f.Groups)),
	}}
	for key, value := range f.Cluster.Settings {
		c.Settings[key] = string(value)
	}
	return c
}

// roomForTasks sets a CPU limit of 100% in each group declaration and each put_group step that has no resource
// limits. filled is the file with its defaults filled in, and original is the file as written. The simulator's
// default limit of 1% would be used up by a few real searches, and OpenSearch would then reject further searches.
//
// A put_group step is left alone if its group is declared in the file and never deleted. Such a step can only
// update the group, which must keep the limits that it has.
func roomForTasks(filled, original *scenario.File) {
	alwaysExists := map[string]bool{}
	for i := range filled.Groups {
		alwaysExists[filled.Groups[i].Name] = true
		if original.Groups[i].ResourceLimits == nil {
			filled.Groups[i].ResourceLimits = map[string]float64{"cpu": 1}
		}
	}
	for _, s := range filled.Steps {
		if s.DeleteGroup != nil {
			delete(alwaysExists, s.DeleteGroup.Name)
		}
	}
	for _, s := range filled.Steps {
		if s.PutGroup != nil && s.PutGroup.ResourceLimits == nil && !alwaysExists[s.PutGroup.Name] {
			s.PutGroup.ResourceLimits = map[string]float64{"cpu": 1}
		}
	}
}

// createIndex creates an index with documents and waits for its shards.
func (c *Cluster) createIndex(ctx context.Context, name string, x scenario.Index) error {
	if _, err := c.Do(ctx, 0, http.MethodPut, "/"+name, load.IndexBody(&x)); err != nil {
		return err
	}
	// Disable the request cache. For a search without hits, it stores the shard's response together with the node's
	// queue length at that time. Adaptive replica selection would keep using that stale length.
	const noCache = `{"index.requests.cache.enable": false}`
	if _, err := c.Do(ctx, 0, http.MethodPut, "/"+name+"/_settings", noCache); err != nil {
		return err
	}
	var bulk strings.Builder
	for i := range documents {
		fmt.Fprintf(&bulk, "{\"index\": {\"_id\": \"%d\"}}\n{}\n", i+1)
	}
	if _, err := c.Do(ctx, 0, http.MethodPost, "/"+name+"/_bulk?refresh=true", bulk.String()); err != nil {
		return err
	}
	_, err := c.Do(ctx, 0, http.MethodGet, "/_cluster/health/"+name+"?wait_for_status=green&timeout=30s", "")
	return err
}
