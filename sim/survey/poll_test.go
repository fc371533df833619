package survey_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/survey"
)

const secret = "4111-1111"

// busyNode is a cluster whose node n1 starts a search every 100 ms, each of which takes 250 ms.
type busyNode struct {
	fake
	// disturb may respond in place of the cluster to a request for tasks, and then returns true.
	disturb   func(w http.ResponseWriter, passed time.Duration) bool
	downAfter time.Duration // From then on no request gets a response, unless it is 0.
	noCounter bool
	polls     []time.Duration
}

func (b *busyNode) RoundTrip(r *http.Request) (*http.Response, error) {
	w, passed := httptest.NewRecorder(), time.Since(b.start)
	ms := int(passed.Milliseconds())
	finished := (ms + 750) / 100 // The first search started 900 ms before the test.
	switch {
	case b.downAfter != 0 && passed > b.downAfter:
		return nil, io.EOF
	case r.URL.Path == "/_tasks":
		if b.polls = append(b.polls, passed); b.disturb != nil && b.disturb(w, passed) {
			break
		}
		var tasks []object
		for id := finished + 1; id*100-1000 <= ms; id++ {
			tasks = append(tasks, object{"node": "n1", "id": id, "action": "indices:data/read/search", "start_time_in_millis": id*100 - 1000,
				"description": `indices[logs], search_type[QUERY_THEN_FETCH], source[{"term":{"indices[card]":"` + secret + `"}}]`})
		}
		json.NewEncoder(w).Encode(object{"tasks": tasks})
	case strings.Contains(r.URL.RawQuery, "timestamp") && b.noCounter:
		fmt.Fprintf(w, `{"nodes": {"n1": {"timestamp": %d}}}`, ms)
	case strings.HasPrefix(r.URL.Path, "/_nodes/_all"):
		fmt.Fprint(w, `{"nodes": {"n1": {"name": "n1", "roles": ["data"], "thread_pool": {"search": {"size": 4}}}}}`)
	case strings.Contains(r.URL.RawQuery, "timestamp"):
		fmt.Fprintf(w, `{"nodes": {"n1": {"timestamp": %d, "indices": {"search": {"request": {"took": {"total": %d}}}}}}}`, ms, finished)
	default:
		b.ServeHTTP(w, r)
	}
	return w.Result(), nil
}

// poll polls for a minute of virtual time, or until it is interrupted.
func (b *busyNode) poll(t *testing.T, interruptAfter time.Duration) (f *scenario.File, err error) {
	var seen *survey.Cluster
	var requests *survey.Requests
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), interruptAfter)
		defer cancel()
		b.start, b.indices = time.Now(), []string{"logs"}
		seen, requests, err = survey.Poll(ctx, survey.Login{URL: "http://fake.invalid", Transport: b}, time.Minute, func(time.Duration, int) {})
	})
	if err != nil {
		require.NotContains(t, err.Error(), secret)
		return nil, err
	}
	var written strings.Builder
	requests.Replay(seen, "trace.csv").Report(&written)
	f = imported(t, requests, seen)
	require.NotRegexp(t, secret+"|card", fmt.Sprint(&written, string(scenario.Print(f)), f.Trace("requests")))
	return f, nil
}

func respond(status int, from, to time.Duration) func(http.ResponseWriter, time.Duration) bool {
	return func(w http.ResponseWriter, passed time.Duration) bool {
		if passed < from || passed >= to {
			return false
		}
		http.Error(w, secret, status)
		return true
	}
}

func TestPolledSearchRunsAtLeastAsLongAsItDid(t *testing.T) {
	b := &busyNode{}
	f, err := b.poll(t, time.Hour)
	require.NoError(t, err)
	rows := f.Trace("requests")
	require.InDelta(t, 602, len(rows), 2)
	require.Equal(t, map[string]int{"logs": len(rows)}, f.Imported.Seen)
	for _, row := range rows[3 : len(rows)-3] {
		require.True(t, row.Duration >= 249*time.Millisecond && row.Duration <= 400*time.Millisecond, row)
	}
	gaps := map[time.Duration]bool{}
	for i := range b.polls[1:] {
		gaps[(b.polls[i+1] - b.polls[i]).Round(10*time.Millisecond)] = true
	}
	require.InDelta(t, 600, len(b.polls), 25)
	require.Len(t, gaps, 11, "polls are 50 to 150 ms apart")
}

func TestPollsSlowDownForABusyCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	throttling := &busyNode{disturb: respond(http.StatusTooManyRequests, 20*time.Second, 40*time.Second)}
	f, err := throttling.poll(t, time.Hour)
	require.NoError(t, err)
	require.InDelta(t, 400, len(throttling.polls), 40)
	require.InDelta(t, 210, entry(f, scenario.LogPollGaps).Count, 20, "the searches of the gap do not become one burst")

	slow := &busyNode{disturb: func(http.ResponseWriter, time.Duration) bool { time.Sleep(time.Second); return false }}
	_, err = slow.poll(t, time.Hour)
	require.NoError(t, err)
	require.InDelta(t, 30, len(slow.polls), 1)
}

func TestPollsThatEndEarlyAreKept(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for name, test := range map[string]struct {
		cluster   busyNode
		interrupt time.Duration
	}{
		"interrupted":        {busyNode{}, 10 * time.Second},
		"connection lost":    {busyNode{downAfter: 10 * time.Second}, time.Hour},
		"permission revoked": {busyNode{disturb: respond(http.StatusForbidden, 10*time.Second, time.Hour)}, time.Hour},
		"errors to the end":  {busyNode{disturb: respond(http.StatusTooManyRequests, 40*time.Second, time.Hour)}, time.Hour},
		"server errors":      {busyNode{disturb: respond(http.StatusInternalServerError, 10*time.Second, time.Hour)}, time.Hour},
	} {
		f, err := test.cluster.poll(t, test.interrupt)
		require.NoError(t, err, name)
		seconds := map[bool]int{false: 10, true: 40}[name == "errors to the end"]
		require.InDelta(t, 10*seconds+2, len(f.Trace("requests")), 3, name)
		require.Contains(t, f.Imported.Warnings[0], fmt.Sprintf("polling stopped after %ds of 1m0s", seconds), name)
	}
	_, err := (&busyNode{disturb: respond(http.StatusForbidden, 0, time.Hour)}).poll(t, time.Hour)
	require.ErrorContains(t, err, "cluster:monitor/tasks/lists")
}

func TestOnlyANodeThatNeverRespondedMayNeedTLS(t *testing.T) {
	f, err := (&busyNode{downAfter: time.Second}).poll(t, time.Hour)
	require.NoError(t, err)
	require.Contains(t, f.Imported.Warnings[0], "http://fake.invalid is not responding")

	_, err = (&busyNode{downAfter: -1}).poll(t, time.Hour)
	require.ErrorContains(t, err, "try https://")
}

func TestNodeThatFailsToListItsTasksEndsNoSearch(t *testing.T) {
	f, err := (&busyNode{disturb: func(w http.ResponseWriter, passed time.Duration) bool {
		failing := passed/(100*time.Millisecond)%7 == 3
		if failing {
			fmt.Fprint(w, `{"node_failures": [{"node_id": "n1"}]}`)
		}
		return failing
	}}).poll(t, time.Hour)
	require.NoError(t, err)
	require.InDelta(t, 602, len(f.Trace("requests")), 4)
}

func TestPollsWithoutTheCounterSaySearchesAreMissing(t *testing.T) {
	f, err := (&busyNode{noCounter: true}).poll(t, time.Hour)
	require.NoError(t, err)
	require.Equal(t, scenario.Distortion{Kind: scenario.LogPollGaps}, entry(f, scenario.LogPollGaps))
}

func TestNodeThatFallsSilentLeavesAGap(t *testing.T) {
	f, err := (&busyNode{disturb: func(w http.ResponseWriter, passed time.Duration) bool {
		if passed < 10*time.Second { // Until then, the descriptions are malformed.
			fmt.Fprintf(w, `{"tasks": [{"node": "n1", "id": 1, "description": "indices[logs, source[{\"a\":[\"%s\"]}]"}]}`, secret)
		} else {
			fmt.Fprint(w, `{"node_failures": [{"node_id": "n1"}]}`)
		}
		return true
	}}).poll(t, time.Hour)
	require.NoError(t, err)
	require.Equal(t, scenario.Distortion{Kind: scenario.LogPollGaps}, entry(f, scenario.LogPollGaps))
}
