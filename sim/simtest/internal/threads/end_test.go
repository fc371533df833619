package threads_test

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func sharedLimit(latency string) simtest.Options {
	return simtest.Options{Scenario: "{cluster: {managers: 1, data: 1, latency: " + latency + "}, groups: {g: {shared_limit: 1}}}"}
}

// Guards against a history that ends between an owner's release of a permit and the event that says so.
func TestLastReleaseIsInTheHistory(t *testing.T) {
	search := simtest.Search{Group: "g", Takes: time.Second}
	for range testenv.Iterations(1, 1000) {
		simtest.Run(t, sharedLimit("1ms"), func(c *simtest.Cluster) {
			require.Equal(t, 200, c.Search(search).Wait().Status)
		})
	}
}

// The run waits for releases from 2s to 4s. At 4s, the release of a late grant either arrives or is about to be sent.
func TestMessageArrivesAsTheWaitForReleasesEnds(t *testing.T) {
	if testing.Short() || exact.Enabled {
		t.Skip("slow, and needs several threads")
	}
	const text = `
cluster: {managers: 1, data: 1, latency: 1ms, failure_detection: opensearch}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 0s, search: first, group: g, via: m1}
  - {at: 900ms, link: [d1, m1], one_way: true, latency: 3s, for: 200ms}
  - {at: %s, search: late, group: g, via: m1, expect: 429}
  - {at: 2s, expect: first == 200}
`
	for range testenv.Iterations(20, 500) {
		for _, sent := range []string{"997ms", "998ms"} {
			o := simtest.Options{Scenario: fmt.Sprintf(text, sent)}
			simtest.Run(t, o, nil)
			simtest.Run(t, o, func(*simtest.Cluster) {})
		}
	}
}

// Guards against an end of the run that waits for a permit request in flight. The locked mutex stops the clock.
func TestRunEndsBesideARequestInFlight(t *testing.T) {
	search := simtest.Search{Group: "g", Via: "m1"}
	o := sharedLimit("1ms")
	o.Set = []string{"cluster.failure_detection=opensearch"}
	simtest.Run(t, o, func(c *simtest.Cluster) {
		c.Search(search).Wait() // This opens the connections.
		time.Sleep(time.Second - c.Now())
		c.Begin("pause: d1, for: 1s")
		require.Equal(t, 429, c.Search(search).Wait().Status)
		time.Sleep(2*time.Second + time.Millisecond/2 - c.Now())

		var mu sync.Mutex
		mu.Lock()
		context.AfterFunc(c.Context(), mu.Unlock)
		go mu.Lock()
	})
}

// Guards against an end of the run that sleeps, or waits for an idle bubble. Each row would then hang or panic.
func TestRunEndsBesideBackgroundGoroutines(t *testing.T) {
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer reader.Close()

	for _, row := range []struct {
		name string
		body func(ctx context.Context)
	}{
		{"last sample", func(ctx context.Context) {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			context.AfterFunc(ctx, synctest.Wait)
			time.Sleep(time.Second)
		}},
		{"sampler", func(ctx context.Context) {
			go func() {
				for {
					select {
					case <-ctx.Done():
						return
					case <-time.After(100 * time.Millisecond):
						synctest.Wait()
					}
				}
			}()
			time.Sleep(time.Second)
		}},
		{"mutex", func(ctx context.Context) {
			var mu sync.Mutex
			mu.Lock()
			context.AfterFunc(ctx, mu.Unlock)
			go mu.Lock()
		}},
		{"pipe", func(ctx context.Context) {
			context.AfterFunc(ctx, func() { _ = writer.Close() })
			go func() { _, _ = reader.Read(make([]byte, 1)) }()
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			simtest.Run(t, sharedLimit("1ms"), func(c *simtest.Cluster) {
				// The leader responds to the group's creation just before that change leaves its queue. The end of a
				// run rightly waits for a queued change, so let the leader's thread finish.
				time.Sleep(time.Nanosecond)
				row.body(c.Context())
			})
		})
	}
}
