package coordinator_test

import (
	"context"
	"runtime"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// benchWorld has 6 shards on 4 data nodes, without a network.
func benchWorld(b *testing.B, limit int64) *world {
	w := buildWorld(b, options{dataNodes: 4, shards: 6, quiet: true})
	w.createGroup("g", cluster.ByUsername, limit)
	return w
}

// BenchmarkSearch runs searches one after the other.
func BenchmarkSearch(b *testing.B) {
	w := benchWorld(b, 1)
	defer w.close()
	ctx, r := asUser(b.Context(), "alice"), searchIn("", "g")

	b.ReportAllocs()
	for b.Loop() {
		if _, err := w.c.Search(ctx, r); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkSearchInBubble runs the searches of 16 clients on a simulated clock.
// The benchmark itself measures real time.
func BenchmarkSearchInBubble(b *testing.B) {
	const clients = 16
	for _, service := range []time.Duration{0, 20 * time.Millisecond} {
		b.Run(service.String(), func(b *testing.B) {
			b.ReportAllocs()
			var t testing.T
			synctest.Test(&t, func(*testing.T) {
				w := benchWorld(b, clients)
				defer w.close()
				ctx, r := asUser(context.Background(), "alice"), searchIn("", "g")
				r.ServiceTime = service

				failed := make(chan error)
				for i := range clients {
					go func() {
						var err error
						for n := i; n < b.N && err == nil; n += clients {
							_, err = w.c.Search(ctx, r)
						}
						failed <- err
					}()
				}
				for range clients {
					if err := <-failed; err != nil {
						b.Error(err)
					}
				}
			})

			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "searches/s")
		})
	}
}

// BenchmarkThrottledSearch runs searches that are rejected.
func BenchmarkThrottledSearch(b *testing.B) {
	w := benchWorld(b, 1)
	defer w.close()
	ctx, cancel := context.WithCancel(asUser(b.Context(), "alice"))
	long := searchIn("long", "g")
	long.ServiceTime = time.Hour
	held := w.start(ctx, long)
	for w.asked.Load() == 0 { // the permit is taken before the first request to a data node
		runtime.Gosched()
	}

	r := searchIn("", "g")
	b.ReportAllocs()
	for b.Loop() {
		if _, err := w.c.Search(ctx, r); err == nil {
			b.Fatal("a search was admitted")
		}
	}

	cancel()
	<-held
}
