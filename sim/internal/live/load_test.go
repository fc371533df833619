package live_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// fakeCluster is an HTTP transport that answers with the status and the delay
// that the test defines.
type fakeCluster struct {
	answer func(*http.Request) (status int, after time.Duration)
	body   string

	mu   sync.Mutex
	seen []string // method, URL, body
	last http.Header
}

func (a *fakeCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	a.mu.Lock()
	a.seen = append(a.seen, r.Method+" "+r.URL.String()+" "+string(body))
	a.last = r.Header
	a.mu.Unlock()
	status, after := a.answer(r)
	t := time.NewTimer(after)
	defer t.Stop()
	select {
	case <-t.C:
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	if status == 0 {
		return nil, errors.New("connection refused")
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(a.body))}, nil
}

// drive runs a load for a duration, and returns its counts.
func drive(t *testing.T, load string, d time.Duration, a *fakeCluster) live.LoadCounts {
	t.Helper()
	f, err := scenario.Parse("load.yaml", []byte(`
cluster: {managers: 1, data: 1}
users: {a/l: [one, t wo]}
groups: {narrow: {}}
load: {l: {`+load+`}}
`))
	require.NoError(t, err)
	f = f.Filled()
	var counts live.LoadCounts
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), d)
		defer stop()
		driver := live.Drive(ctx, live.DriverConfig{
			File: f, URLs: map[string]string{"m1": "http://m1", "d1": "http://d1"}, Groups: map[string]string{"narrow": "ID"}, Seed: 1,
			Client: &http.Client{Transport: a},
		})
		driver.Wait()
		counts = driver.Counts()[0]
	})
	return counts
}

func status(code int) func(*http.Request) (int, time.Duration) {
	return func(*http.Request) (int, time.Duration) { return code, 0 }
}

func TestALoadIsSentOnTimeAndRepeated(t *testing.T) {
	a := &fakeCluster{answer: status(200)}
	counts := drive(t, `user: a/l, group: narrow, index: "lo*", via: [d1, m1], every: 100ms, for: 2s, takes: 5ms, timeout: 3s, allow_partial: true`,
		5*time.Second+50*time.Millisecond, a)
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 51, Attempts: 51, Completed: 51}, counts)
	require.Equal(t, `POST http://d1/lo%2A/_search?allow_partial_search_results=true&timeout=3000ms {"ext":{"wlmsim":{"service_time":"5ms"}}}`, a.seen[0])
	require.Contains(t, a.seen[1], "http://m1/")
	require.Equal(t, "a%2Fl", a.last.Get("X-Wlmsim-User"))
	require.Equal(t, []string{"one", "t%20wo"}, a.last["X-Wlmsim-Role"])
	require.Equal(t, "ID", a.last.Get("workloadGroupId"))
}

func TestASearchContainsItsServiceTime(t *testing.T) {
	for text, want := range map[string]string{
		"":                                "{}",
		", takes: {mean: 50ms}":           `{"ext":{"wlmsim":{"service_time":{"exponential":{"mean":"50ms"}}}}}`,
		", takes: {p50: 1ms, p99: 20ms}":  `{"ext":{"wlmsim":{"service_time":{"lognormal":{"p50":"1ms","p99":"20ms"}}}}}`,
		", takes: {min: 5ms, alpha: 1.5}": `{"ext":{"wlmsim":{"service_time":{"pareto":{"min":"5ms","alpha":1.5}}}}}`,
	} {
		a := &fakeCluster{answer: func(*http.Request) (int, time.Duration) { return 200, 0 }}
		drive(t, "index: logs, every: 1s, for: 1s"+text, time.Second, a)
		require.NotEmpty(t, a.seen)
		require.True(t, strings.HasSuffix(a.seen[0], " "+want), a.seen[0])
	}
}

func TestARejectedSearchIsRetriedOnTheNextNode(t *testing.T) {
	a := &fakeCluster{body: `{"error":{"type":"rejected_execution_exception","reason":"Request throttled"},"status":429}`, answer: func(r *http.Request) (int, time.Duration) {
		if r.URL.Host == "m1" {
			return 429, 0
		}
		return 200, 0
	}}
	counts := drive(t, `via: [m1, d1], burst: 2, retry: {attempts: 2, wait: 100ms}`, 900*time.Millisecond, a)
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 2, Attempts: 3, Completed: 2}, counts)

	counts = drive(t, `via: m1, burst: 1, retry: {attempts: 3, wait: 100ms}`, 900*time.Millisecond, a)
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 1, Attempts: 3, Throttled: 1}, counts)
}

func TestNodeIsAvoidedInLaterRoundsUntilItsTimeIsOver(t *testing.T) {
	a := &fakeCluster{answer: func(r *http.Request) (int, time.Duration) {
		if r.URL.Host == "m1" {
			return 200, time.Hour
		}
		return 200, 0
	}}
	// m1 times out at 0.1 s, is avoided until 5.6 s, and gets its next search at 6 s.
	const load = `via: [m1, d1], every: 1s, for: 2s, retry: {attempts: 2, timeout: 100ms, avoid: 5500ms}`
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 6, Attempts: 7, Completed: 6}, drive(t, load, 5900*time.Millisecond, a))
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 7, Attempts: 9, Completed: 7}, drive(t, load, 6900*time.Millisecond, a))
}

func TestLoadsShareTheBalancerInEveryRound(t *testing.T) {
	f, err := scenario.Parse("load.yaml", []byte(`
cluster: {managers: 1, data: 1, coordinators: 3}
load: {a: {via: balancer, every: 2s, for: 2s}, b: {via: balancer, from: 1s, burst: 1}}`))
	require.NoError(t, err)
	var hosts []string
	a := &fakeCluster{answer: status(200)}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), 5500*time.Millisecond)
		defer stop()
		urls := map[string]string{"c1": "http://c1", "c2": "http://c2", "c3": "http://c3"}
		live.Drive(ctx, live.DriverConfig{File: f.Filled(), URLs: urls, Client: &http.Client{Transport: a}}).Wait()
	})
	for _, request := range a.seen {
		hosts = append(hosts, strings.Split(request, "/")[2])
	}
	require.Equal(t, []string{"c1", "c2", "c3", "c1", "c2", "c3"}, hosts)
}

func TestEverySearchIsCountedOnceByItsOutcome(t *testing.T) {
	slow := func(*http.Request) (int, time.Duration) { return 200, time.Minute }
	for _, c := range []struct {
		name   string
		answer func(*http.Request) (int, time.Duration)
		want   live.LoadCounts
	}{
		{"an error", status(503), live.LoadCounts{Failed: 1}},
		{"a full queue, which is not a limit of the group", status(429), live.LoadCounts{Failed: 1}},
		{"no answer", status(0), live.LoadCounts{Failed: 1}},
		{"canceled by the client", slow, live.LoadCounts{Gone: 1}},
	} {
		c.want.Name, c.want.Sent, c.want.Attempts = "l", 1, 1
		got := drive(t, `burst: 1, cancel_after: 200ms`, 900*time.Millisecond, &fakeCluster{answer: c.answer, body: `{"error":{"type":"search_phase_execution_exception"},"status":429}`})
		require.Equal(t, c.want, got, c.name)
	}
}

func TestClosedClientsWaitForTheirAnswers(t *testing.T) {
	a := &fakeCluster{answer: func(*http.Request) (int, time.Duration) { return 200, 100 * time.Millisecond }}
	counts := drive(t, `clients: 3, think: 100ms, from: 1s, for: 1s`, 1990*time.Millisecond, a)
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 15, Attempts: 15, Completed: 15}, counts)
}

func TestConcurrentSearchesAreBounded(t *testing.T) {
	testenv.Slow(t)
	a := &fakeCluster{answer: func(*http.Request) (int, time.Duration) { return 200, time.Minute }}
	counts := drive(t, `burst: 10000`, 900*time.Millisecond, a)
	require.Equal(t, uint64(live.MaxInFlight), counts.Sent)
	counts = drive(t, `burst: 10000`, 61*time.Second, a)
	require.Equal(t, uint64(2*live.MaxInFlight), counts.Sent, "searches that wait for a slot are not skipped")
	require.Zero(t, counts.Skipped)
}

func TestPlacesOfAScenarioFile(t *testing.T) {
	f, err := scenario.Parse("places.yaml", []byte("cluster: {managers: 2, data: 1}"))
	require.NoError(t, err)
	require.Equal(t, []live.Place{
		{Name: "m1", Roles: []cluster.Role{cluster.Manager}}, {Name: "m2", Roles: []cluster.Role{cluster.Manager}}, {Name: "d1", Roles: []cluster.Role{cluster.Data}},
	}, live.PlacesOf(f.Filled()))
}

func TestTheFirstNodeHasToBeAManager(t *testing.T) {
	_, err := live.Up(t.Context(), live.Options{Places: []live.Place{{Name: "d1", Roles: []cluster.Role{cluster.Data}}}})
	require.ErrorContains(t, err, "the first node, d1, must be a manager")
	_, err = live.Up(t.Context(), live.Options{Places: make([]live.Place, live.MaxNodes+1)})
	require.ErrorContains(t, err, "1 to 99 nodes, not 100")
}

func TestLoadSendsItsSize(t *testing.T) {
	a := &fakeCluster{answer: status(200)}
	drive(t, "via: d1, burst: 1, size: 0", time.Millisecond, a)
	require.Equal(t, []string{"POST http://d1/_search?size=0 {}"}, a.seen)
}

func TestLoadResendsTheThrottledItemsOfAMultiSearch(t *testing.T) {
	const throttled = `{"status":429,"error":{"type":"rejected_execution_exception","reason":"Request throttled: ..."}}`
	a := &fakeCluster{answer: status(200), body: `{"responses":[{"status":200},` + throttled + `,{"status":400}]}`}
	counts := drive(t, "via: d1, index: '*', burst: 1, searches: 3, max_concurrent: 2, size: 0, retry: {attempts: 2}", time.Millisecond, a)
	const request, item = "POST http://d1/_msearch?max_concurrent_searches=2 ", `{"index":"*"}` + "\n" + `{"size":0}` + "\n"
	require.Equal(t, []string{request + strings.Repeat(item, 3), request + item}, a.seen)
	// The retry fails, because it gets three responses for one item.
	require.Equal(t, live.LoadCounts{Name: "l", Sent: 3, Attempts: 4, Completed: 1, Failed: 2}, counts)
}
