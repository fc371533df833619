package live_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/wlm"
)

// inFlight is how many requests the benchmarks send at the same time.
const inFlight = 64

func options(t testing.TB) live.NodeOptions {
	profile, err := wlm.ProfileNamed(wlm.ProfileReviewed)
	require.NoError(t, err)
	enabled, refresh := string(cluster.Enabled), "1000"
	return live.NodeOptions{
		Profile:  profile,
		Settings: cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingMode: &enabled, cluster.SettingRuleRefresh: &refresh}},
	}
}

// up starts three nodes with an index of six shards without service time.
func up(t testing.TB, dir string) *live.Cluster { return upWith(t, dir, options(t)) }

func upWith(t testing.TB, dir string, o live.NodeOptions) *live.Cluster {
	c, err := live.Up(within(t), live.Options{Nodes: 3, HTTP: "127.0.0.1:0", DataDir: dir, Node: o})
	require.NoError(t, err)
	makeIndex(t, c, 6)
	return c
}

// makeIndex creates the index logs.
func makeIndex(t testing.TB, c *live.Cluster, shards int) {
	require.NoError(t, c.CreateIndex(within(t), cluster.CreateIndex{Name: "logs", UUID: "bench", Shards: shards}))
}

// poster sends searches over keep-alive connections.
type poster struct {
	client *http.Client
	urls   []string
	next   atomic.Uint64
}

func newPoster(c *live.Cluster) *poster {
	p := &poster{client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: inFlight}}}
	for _, m := range c.Members {
		p.urls = append(p.urls, "http://"+m.Addresses().HTTP)
	}
	return p
}

func (p *poster) search(group string) (int, error) {
	url := p.urls[p.next.Add(1)%uint64(len(p.urls))]
	request, err := http.NewRequest(http.MethodPost, url+"/logs/_search", bytes.NewReader([]byte(`{"query":{"match_all":{}}}`)))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("X-Wlmsim-User", "alice")
	if group != "" {
		request.Header.Set("workloadGroupId", group)
	}
	response, err := p.client.Do(request)
	if err != nil {
		return 0, err
	}
	_, err = io.Copy(io.Discard, response.Body)
	return response.StatusCode, errors.Join(err, response.Body.Close())
}

// fire sends b.N searches, inFlight at a time, and requires this status of each.
func (p *poster) fire(b *testing.B, group string, want int) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // like the commands up and node
	var left, wrong atomic.Int64
	left.Store(int64(b.N))
	b.ResetTimer()
	var clients sync.WaitGroup
	for range inFlight {
		clients.Go(func() {
			for left.Add(-1) >= 0 {
				if status, err := p.search(group); err != nil || status != want {
					wrong.Add(1)
				}
			}
		})
	}
	clients.Wait()
	b.StopTimer()
	require.Zero(b, wrong.Load(), "searches without status %d", want)
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "searches/s")
	p.client.CloseIdleConnections()
}

// The clients and the cluster share the processors, as they do for a user.
func BenchmarkSearchOverHTTP(b *testing.B) {
	c := up(b, filepath.Join(b.TempDir(), "data"))
	defer c.Close()
	newPoster(c).fire(b, "", http.StatusOK)
}

// Every measured search is rejected: a long search has the group's only permit on
// each node.
func BenchmarkThrottledSearchOverHTTP(b *testing.B) {
	c := up(b, filepath.Join(b.TempDir(), "data"))
	defer c.Close()
	one := int64(1)
	g := cluster.Group{
		ID: "bench-group-0000000000", Name: "bench", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
		Throttling: &cluster.Throttling{Attribute: cluster.ByGroup, NodeLimit: &one},
	}
	require.NoError(b, c.Members[0].Propose(context.Background(), &cluster.CreateGroup{Group: g}))
	p := newPoster(c)
	ctx, cancel := context.WithCancel(context.Background())
	var holders sync.WaitGroup
	for _, url := range p.urls {
		holders.Go(func() {
			for ctx.Err() == nil { // until it gets the permit, which a search below may have
				request, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/logs/_search", bytes.NewReader([]byte(`{"ext":{"wlmsim":{"service_time":"1h"}}}`)))
				if err != nil {
					b.Error(err)
					return
				}
				request.Header.Set("Content-Type", "application/json")
				request.Header.Set("workloadGroupId", g.ID)
				if response, err := p.client.Do(request); err == nil {
					_ = response.Body.Close()
				}
			}
		})
	}
	for held := 0; held < len(p.urls); {
		if status, err := p.search(g.ID); err == nil && status == http.StatusTooManyRequests {
			held++
		} else {
			held = 0
		}
	}
	p.fire(b, g.ID, http.StatusTooManyRequests)
	cancel()
	holders.Wait()
}

// The start of three nodes, a new index and the first search.
func BenchmarkUpToFirstSearch(b *testing.B) {
	for i := range b.N {
		c := up(b, filepath.Join(b.TempDir(), fmt.Sprint(i)))
		status, err := newPoster(c).search("")
		require.NoError(b, err)
		require.Equal(b, http.StatusOK, status)
		b.StopTimer()
		require.NoError(b, c.Close())
		b.StartTimer()
	}
}

// Every update returns after all nodes have applied it.
func BenchmarkPutUntilAppliedEverywhere(b *testing.B) {
	c := up(b, filepath.Join(b.TempDir(), "data"))
	defer c.Close()
	g := cluster.Group{ID: "bench-group-0000000000", Name: "bench", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1}}
	require.NoError(b, c.Members[0].Propose(context.Background(), &cluster.CreateGroup{Group: g}))
	b.ResetTimer()
	for i := range b.N {
		require.NoError(b, c.Members[i%len(c.Members)].Propose(context.Background(), &cluster.UpdateGroup{Name: "bench", UpdatedAt: int64(i)}))
	}
}
