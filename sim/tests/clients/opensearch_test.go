package clients_test

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opensearch-project/opensearch-go/v4"
	"github.com/opensearch-project/opensearch-go/v4/opensearchapi"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// connect returns a client for all nodes. If configure is not nil, it adjusts the client's configuration.
func connect(t *testing.T, c *simtest.Cluster, user string, configure func(*opensearch.Config)) *opensearchapi.Client {
	t.Helper()
	config := opensearch.Config{
		Addresses: c.URLs(), Username: user, Password: "any",
		Transport: c.Transport(), Context: c.Context(),
	}
	if configure != nil {
		configure(&config)
	}
	client, err := opensearchapi.NewClient(opensearchapi.Config{Client: config})
	require.NoError(t, err)
	return client
}

func closeClients(t *testing.T, clients ...*opensearchapi.Client) {
	t.Helper()
	for _, client := range clients {
		require.NoError(t, client.Client.Close())
	}
}

// searchRequest returns a match_all search with the given service time.
func searchRequest(serviceTime string) *opensearchapi.SearchReq {
	return &opensearchapi.SearchReq{
		Indices: []string{"logs"},
		Body:    strings.NewReader(`{"query": {"match_all": {}}, "ext": {"wlmsim": {"service_time": "` + serviceTime + `"}}}`),
	}
}

// requireStructError requires err to be the client's structured error, and returns it.
func requireStructError(t *testing.T, err error) *opensearch.StructError {
	t.Helper()
	var failed *opensearch.StructError
	require.ErrorAs(t, err, &failed)
	return failed
}

func TestGoClientDecodesResponses(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: "cluster: {managers: 1, data: 2, indices: {logs: {shards: 4}}}"}, func(c *simtest.Cluster) {
		ctx := context.Background()
		client := connect(t, c, "bob", nil)
		defer closeClients(t, client)

		info, err := client.Info(ctx, nil)
		require.NoError(t, err)
		require.Equal(t, "opensearch", info.Version.Distribution)

		found, err := client.Search(ctx, searchRequest("10ms"))
		require.NoError(t, err)
		require.Equal(t, opensearchapi.ResponseShards{Total: 4, Successful: 4}, found.Shards)
		require.Len(t, found.Hits.Hits, 10)
		require.Equal(t, "logs", found.Hits.Hits[0].Index)
		require.Positive(t, found.Hits.Total.Value)

		created, err := client.Indices.Create(ctx, opensearchapi.IndicesCreateReq{
			Index: "extra", Body: strings.NewReader(`{"settings": {"index": {"number_of_shards": 3}}}`),
		})
		require.NoError(t, err)
		require.True(t, created.Acknowledged)
		exists, err := client.Indices.Exists(ctx, opensearchapi.IndicesExistsReq{Indices: []string{"extra"}})
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, exists.StatusCode)
		found, err = client.Search(ctx, &opensearchapi.SearchReq{Indices: []string{"extra"}})
		require.NoError(t, err)
		require.Equal(t, 3, found.Shards.Successful)
		deleted, err := client.Indices.Delete(ctx, opensearchapi.IndicesDeleteReq{Indices: []string{"extra"}})
		require.NoError(t, err)
		require.True(t, deleted.Acknowledged)
	})
}

func TestGoClientDecodesErrors(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, by: username}}
rules: {logs: {group: g, indices: [logs]}}
`}, func(c *simtest.Cluster) {
		ctx := context.Background()
		client := connect(t, c, "bob", func(o *opensearch.Config) { o.DisableRetry, o.Addresses = true, []string{c.URL("d1")} })
		defer closeClients(t, client)

		_, err := client.Search(ctx, &opensearchapi.SearchReq{Indices: []string{"none"}})
		failed := requireStructError(t, err)
		require.Equal(t, http.StatusNotFound, failed.Status)
		require.Equal(t, "index_not_found_exception", failed.Err.Type)
		require.Equal(t, "none", failed.Err.Index)

		_, err = client.Indices.Create(ctx, opensearchapi.IndicesCreateReq{Index: "logs"})
		failed = requireStructError(t, err)
		require.Equal(t, http.StatusBadRequest, failed.Status)
		require.Equal(t, "resource_already_exists_exception", failed.Err.Type)

		var slow sync.WaitGroup
		slow.Go(func() {
			_, err := client.Search(ctx, searchRequest("5s"))
			require.NoError(t, err)
		})
		time.Sleep(time.Second)
		_, err = client.Search(ctx, searchRequest("5s"))
		failed = requireStructError(t, err)
		require.Equal(t, http.StatusTooManyRequests, failed.Status)
		require.Equal(t, "rejected_execution_exception", failed.Err.Type)
		require.NotEmpty(t, failed.Err.Reason)
		require.Equal(t, failed.Err.Type, failed.Err.RootCause[0].Type)
		slow.Wait()
		require.Equal(t, 1, c.Stats("d1", "g").TotalThrottled)
	})
}

// countingTransport counts a client's attempts, and those that got a 429.
type countingTransport struct {
	http.RoundTripper
	attempts, throttled *atomic.Int64
}

func (r countingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	r.attempts.Add(1)
	response, err := r.RoundTripper.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusTooManyRequests {
		r.throttled.Add(1)
	}
	return response, err
}

// Eight clients of one user search on two nodes for ten minutes. The user is limited to two
// concurrent searches per node.
func TestTenMinutesOfRetriesAndBackOff(t *testing.T) {
	var attempts, throttled, completed atomic.Int64
	start := time.Now()
	result := simtest.Run(t, simtest.Options{Scenario: `
cluster: {managers: 1, data: 1}
users: {etl: [batch]}
groups: {nightly: {node_limit: 2, by: username}}
rules: {batch: {group: nightly, roles: [batch]}}
`}, func(c *simtest.Cluster) {
		var running sync.WaitGroup
		for i := range 8 {
			rng := rand.New(rand.NewPCG(7, uint64(i)))
			client := connect(t, c, "etl", func(o *opensearch.Config) {
				o.Transport = countingTransport{c.Transport(), &attempts, &throttled}
				o.RetryOnStatus, o.MaxRetries = []int{http.StatusTooManyRequests}, 100
				o.RetryBackoff = func(attempt int) time.Duration {
					maxBackoff := min(100*time.Millisecond<<min(attempt, 10), 8*time.Second)
					return maxBackoff/2 + time.Duration(rng.Int64N(int64(maxBackoff/2)))
				}
			})
			running.Go(func() {
				defer closeClients(t, client)
				for c.Now() < 10*time.Minute {
					_, err := client.Search(context.Background(), searchRequest("3s"))
					require.NoError(t, err)
					completed.Add(1)
				}
			})
		}
		running.Wait()
		require.Equal(t, throttled.Load(), int64(c.Stats("", "nightly").TotalThrottled))
	})
	t.Logf("%d searches, %d attempts, %d of them throttled: %.0f s of virtual time in %v", completed.Load(), attempts.Load(), throttled.Load(), result.SimulatedSeconds, time.Since(start))
	require.Greater(t, result.SimulatedSeconds, 600.0)
	require.Equal(t, check.Passed, result.Verdict)
	require.EqualValues(t, completed.Load(), result.Searches.Served)
	require.EqualValues(t, throttled.Load(), result.Searches.Refused)
	require.Greater(t, throttled.Load(), int64(100))
	require.Greater(t, completed.Load(), int64(600), "the limit allows about 800 searches")
}

// A client that runs out of retries returns the last 429 to its caller.
func TestGoClientReturns429AfterLastRetry(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1}}
rules: {logs: {group: g, indices: [logs]}}
`}, func(c *simtest.Cluster) {
		c.Begin("search: slow, group: g, via: m1, takes: 1h")
		time.Sleep(time.Second)
		var attempts, throttled atomic.Int64
		client := connect(t, c, "bob", func(o *opensearch.Config) {
			o.Addresses, o.Transport = []string{c.URL("m1")}, countingTransport{c.Transport(), &attempts, &throttled}
			o.RetryOnStatus, o.MaxRetries = []int{http.StatusTooManyRequests}, 3
			o.RetryBackoff = func(int) time.Duration { return time.Minute }
		})
		defer closeClients(t, client)
		before := c.Now()
		_, err := client.Search(context.Background(), searchRequest("1s"))
		require.Equal(t, http.StatusTooManyRequests, requireStructError(t, err).Status)
		require.InDelta(t, 3*time.Minute, c.Now()-before, float64(time.Second))
		require.EqualValues(t, 4, throttled.Load())

		shortCtx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
		defer cancel()
		_, err = client.Search(shortCtx, searchRequest("1s"))
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.EqualValues(t, 6, throttled.Load())
		c.Begin("end: slow")
	})
}

func TestGoClientFailsOverAndReturnsToRestartedNode(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: "cluster: {managers: 1, data: 2, indices: {logs: {}}}"}, func(c *simtest.Cluster) {
		client := connect(t, c, "bob", nil)
		defer closeClients(t, client)
		searches := func(n int) {
			for range n {
				_, err := client.Search(context.Background(), searchRequest("1ms"))
				require.NoError(t, err)
			}
		}
		searches(20)
		require.Positive(t, c.Outcomes("d2", "").Completed)

		c.Begin("crash: d2, for: 5m")
		searches(20)
		time.Sleep(10 * time.Minute)
		require.Equal(t, scenario.Outcomes{}, c.Outcomes("d2", ""), "a restart must reset the node's counters")
		// The client warms up a node that has returned: at first, it sends that node only a few of its searches.
		searches(400)
		require.Positive(t, c.Outcomes("d2", "").Completed, "the client must use the restarted node again")
	})
}

// The client decodes the version, leader, nodes and shards of the cluster state.
func TestGoClientDecodesClusterState(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: "cluster: {managers: 1, data: 2, indices: {logs: {shards: 4}}}"}, func(c *simtest.Cluster) {
		client := connect(t, c, "bob", nil)
		defer closeClients(t, client)
		state, err := client.Cluster.State(context.Background(), nil)
		require.NoError(t, err)
		require.Equal(t, "m1", state.Nodes[state.ClusterManagerNode].Name)
		require.Equal(t, state.ClusterManagerNode, state.MasterNode)
		require.Positive(t, state.Version)
		require.Len(t, state.Nodes, 3)
		require.Contains(t, state.Metadata.Indices, "logs")
		require.Len(t, state.RoutingTable.Indices["logs"].Shards, 4)
		for _, copies := range state.RoutingTable.Indices["logs"].Shards {
			require.Len(t, copies, 1)
			require.Equal(t, "STARTED", copies[0].State)
			require.Contains(t, []string{"d1", "d2"}, state.Nodes[*copies[0].Node].Name)
		}
	})
}
