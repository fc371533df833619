package cli

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// A resumed node throttles a search sooner than its HTTP server notices that the client has left.
func TestRecordingCountsNo429ForAClientThatLeftDuringAPause(t *testing.T) {
	r := startRecorded(t)
	search := searchTaking("1s", r.limit("g", "1"))
	r.occupy(search.Group, "")
	r.ctl("pause m2")
	for range 5 {
		request, err := search.HTTP(t.Context(), r.Nodes[1].URL)
		require.NoError(t, err)
		conn, err := net.Dial("tcp", request.Host)
		require.NoError(t, err)
		require.NoError(t, request.Write(conn))
		require.NoError(t, conn.Close())
	}
	r.ctl("heal")
	r.await(func(s *control.Status) bool { return s.Node("m2").Throttled+s.Node("m2").Failed == 5 })

	r.finish()
	r.requireSaid("throttled 0", "gave up 5")
}

// BenchmarkRecording compares wlmsim up with and without --record, in turns, up to the limit of events. The
// searches are all served, or all throttled. Run it with -benchtime 5x.
func BenchmarkRecording(b *testing.B) {
	for _, name := range []string{"served", "throttled"} {
		b.Run(name, func(b *testing.B) {
			var plain, recording upCost
			for b.Loop() {
				plain.measure(b, name == "throttled", "")
				recording.measure(b, name == "throttled", filepath.Join(b.TempDir(), "r.yaml"))
			}
			b.ReportMetric(float64(b.N*costClients*searchesPerClient)/recording.took.Seconds(), "responses/s")
			b.ReportMetric(plain.took.Seconds()/recording.took.Seconds(), "times-plain")
			b.ReportMetric(float64(recording.peakBytes-plain.peakBytes)/1e6, "more-MB")
		})
	}
}

// Together these stay just below the limit of events, so that the recording is still on when it is idle.
const (
	costClients       = 8
	searchesPerClient = 2499
)

// upCost sums up several runs.
type upCost struct {
	took      time.Duration
	peakBytes int64
}

func (cost *upCost) measure(b *testing.B, throttled bool, path string) {
	var flags []string
	if path != "" {
		flags = append(flags, "--record", path)
	}
	c := startControlled(b, flags...)

	client := load.Client{HTTP: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: costClients}}}
	defer client.HTTP.CloseIdleConnections()
	send := func(m load.Message) int { return client.DoAt(b.Context(), c.Nodes[0].URL, m).Status }
	search, want := searchTaking("0s", ""), http.StatusOK
	if throttled {
		search, want = searchTaking("1h", c.limit("g", "1")), http.StatusTooManyRequests
		go send(search) // It holds the permit until the process is killed.
		c.await(func(s *control.Status) bool { return len(s.Nodes[0].Buckets) > 0 })
	}

	began := time.Now()
	var clients sync.WaitGroup
	for range costClients {
		clients.Go(func() {
			for range searchesPerClient {
				assert.Equal(b, want, send(search))
			}
		})
	}
	clients.Wait()
	cost.took += time.Since(began)

	if path != "" {
		time.Sleep(6 * time.Second)
		info, err := os.Stat(path)
		require.NoError(b, err)
		require.Greater(b, time.Since(info.ModTime()), 2500*time.Millisecond, "an idle recording was rewritten")
	}

	require.NoError(b, c.process.Process.Kill())
	require.Error(b, c.process.Wait())
	cost.peakBytes = max(cost.peakBytes, c.process.ProcessState.SysUsage().(*syscall.Rusage).Maxrss<<10)
}
