package importer_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func responding(status int, body func() io.Reader) transportFunc {
	return func(*http.Request) (*http.Response, error) {
		response := httptest.NewRecorder().Result()
		response.StatusCode, response.Body = status, io.NopCloser(body())
		return response, nil
	}
}

func failing(err error) transportFunc {
	return func(*http.Request) (*http.Response, error) { return nil, err }
}

// failures are the ways in which a request can fail.
var failures = map[string]transportFunc{
	"500":       responding(500, func() io.Reader { return http.NoBody }),
	"401":       responding(401, func() io.Reader { return http.NoBody }),
	"404":       responding(404, func() io.Reader { return http.NoBody }),
	"not JSON":  responding(200, func() io.Reader { return strings.NewReader("<html>") }),
	"truncated": responding(200, func() io.Reader { return iotest.ErrReader(io.ErrUnexpectedEOF) }),
	"dropped":   failing(io.EOF),
	"refused":   failing(syscall.ECONNREFUSED),
	"timeout": func(r *http.Request) (*http.Response, error) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	},
}

const sampled = 10 * time.Second

// failingFrom returns a login for cluster, whose requests for paths with a prefix fail after some time.
func failingFrom(cluster http.RoundTripper, prefix string, after time.Duration, failure transportFunc) importer.Login {
	start := time.Now()
	return importer.Login{URL: "http://fake.invalid", Transport: transportFunc(func(r *http.Request) (*http.Response, error) {
		if strings.HasPrefix(r.URL.Path, prefix) && time.Since(start) >= after {
			return failure(r)
		}
		return cluster.RoundTrip(r)
	})}
}

func watchThrough(t *testing.T, f fake, prefix string, after time.Duration, failure transportFunc) (seen *importer.Cluster) {
	synctest.Test(t, func(t *testing.T) {
		var err error
		f.start = time.Now()
		seen, err = importer.Watch(t.Context(), failingFrom(&f, prefix, after, failure), sampled, func(time.Duration) {})
		require.NoError(t, err)
	})
	return seen
}

func warningsOf(t *testing.T, d *importer.Draft) string {
	require.NoError(t, d.Verify())
	return strings.Join(d.File.Imported.Warnings, "\n")
}

func TestLateFailureKeepsTheSamples(t *testing.T) {
	testenv.Slow(t)
	for _, test := range []struct {
		prefix  string
		after   time.Duration
		warning string
	}{
		{"/_cat/indices", sampled, "indices could not be read after sampling"},
		{"/_stats", sampled, "counters could not be read after 9s of 10s"},
		{"/_nodes/stats", time.Second, "counters could not be read after 0s of 10s"},
		{"/", sampled / 2, "counters could not be read after 4s of 10s"},
	} {
		for name, failure := range failures {
			t.Run(test.prefix+" "+name, func(t *testing.T) {
				seen := watchThrough(t, steady(), test.prefix, test.after, failure)
				require.InDelta(t, 10, seen.Indices[0].Rate, 0.2)
				require.Contains(t, warningsOf(t, seen.Draft(40, true)), test.warning)
			})
		}
	}
}

func TestLateFailureKeepsThePolls(t *testing.T) {
	testenv.Slow(t)
	for _, prefix := range []string{"/_tasks", "/_stats", "/_nodes/stats", "/_nodes/_all", "/_cat/indices", "/"} {
		for name, failure := range failures {
			t.Run(prefix+" "+name, func(t *testing.T) {
				var seen *importer.Cluster
				var requests *importer.Requests
				synctest.Test(t, func(t *testing.T) {
					var err error
					b := &busyNode{start: time.Now(), indices: []string{"logs"}}
					login := failingFrom(b, prefix, sampled-time.Second, failure)
					seen, requests, err = importer.Poll(t.Context(), login, sampled, func(time.Duration, int) {}, func(string) {})
					require.NoError(t, err)
				})
				require.InDelta(t, 97, requests.Len(), 8)
				require.Regexp(t, "polling stopped|could not be read after polling", warningsOf(t, requests.Replay(seen, "trace.csv")))
			})
		}
	}
}

func TestCountersStandInForTheLastListOfIndices(t *testing.T) {
	f := fake{indices: []string{"kept", "deleted", "created"}, traffic: []traffic{{"*", 10, 80, 120}}}
	f.uptime = func(name string, second float64) float64 {
		switch {
		case name == "created":
			return second - 5
		case name == "deleted" && second > 5:
			return -1
		}
		return second
	}
	listed := watchThrough(t, f, "/nothing", 0, nil)
	unlisted := watchThrough(t, f, "/_cat/indices", sampled, failures["500"])
	require.Equal(t, "created", listed.Indices[0].Name)
	require.Equal(t, listed.Indices[1:], unlisted.Indices)
	require.Contains(t, warningsOf(t, unlisted.Draft(40, true)), "those created meanwhile are missing (created)")
}

func TestDroppedOrSlowRequestIsRetried(t *testing.T) {
	f := steady()
	dropped := false
	for name, obstacle := range map[string]transportFunc{
		"dropped once": func(r *http.Request) (*http.Response, error) {
			if !dropped {
				dropped = true
				return nil, io.EOF
			}
			return f.RoundTrip(r)
		},
		"takes 30s": func(r *http.Request) (*http.Response, error) {
			select {
			case <-time.After(30 * time.Second):
				return f.RoundTrip(r)
			case <-r.Context().Done():
				return nil, r.Context().Err()
			}
		},
	} {
		require.Empty(t, warningsOf(t, watchThrough(t, f, "/_cat/indices", 0, obstacle).Draft(40, true)), name)
	}
}

func TestClusterIsNotCalledIdleAfterFailedReadings(t *testing.T) {
	seen := watchThrough(t, fake{indices: []string{"logs"}}, "/", sampled/2, failures["500"])
	require.ErrorContains(t, seen.Draft(40, true).Verify(), "but not all readings of the stats counters succeeded")
}
