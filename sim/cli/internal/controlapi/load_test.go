package controlapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// scriptedNodes is a control API in a bubble, with the nodes m1 and m2, of which m2 leads. The test decides what they
// report and how they respond. At first a search takes 100 ms and holds a permit.
type scriptedNodes struct {
	fixture
	t *testing.T

	mu       sync.Mutex
	report   control.Report
	status   int
	permit   bool
	takes    time.Duration
	searches []*http.Request
	aborted  int // searches whose client left
	log      []string
}

func withScriptedNodes(t *testing.T, test func(*scriptedNodes)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scriptedNodes{t: t, status: http.StatusOK, permit: true, takes: 100 * time.Millisecond}
		s.report = control.Report{Ready: true, Leader: "m2", Published: 1, Groups: []control.Group{{ID: "id1", Name: "g", NodeLimit: 2, By: cluster.ByGroup}}}
		call := func(context.Context, control.Call) (*control.Report, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			return new(s.report), nil
		}
		var nodes []control.Node
		for _, name := range []string{"m1", "m2"} {
			first := &control.Instance{Addresses: []string{name}, Call: call, Kill: func() {}, Close: func() error { return nil }}
			nodes = append(nodes, control.Node{Name: name, URL: "http://" + name, First: first})
		}
		s.Controller = control.New(nodes, true)
		defer s.Close()
		s.handler = controlapi.New(controlapi.Config{Controller: s.Controller, Loads: &http.Client{Transport: s}, Index: "logs"}).Handler
		go s.Watch(t.Context(), func(line string) { s.locked(func() { s.log = append(s.log, line) }) })()
		time.Sleep(50 * time.Millisecond) // between two polls
		test(s)
	})
}

func (s *scriptedNodes) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *scriptedNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	w, takes := httptest.NewRecorder(), time.Duration(0)
	s.locked(func() {
		s.searches, takes = append(s.searches, r), s.takes
		if s.permit {
			w.Header().Set(rest.HeaderPermit, "true")
		}
		w.WriteHeader(s.status)
	})
	select {
	case <-time.After(takes):
		return w.Result(), nil
	case <-r.Context().Done():
		s.locked(func() { s.aborted++ })
		return nil, r.Context().Err()
	}
}

// startedLoad is the client of a load. Its channel has room for all lines.
type startedLoad struct {
	*httptest.ResponseRecorder
	lines      chan controlapi.LoadLine
	disconnect func()
	stalled    chan struct{} // if set, every write waits until it is closed
}

func (l *startedLoad) Write(p []byte) (int, error) {
	if l.stalled != nil {
		<-l.stalled
	}
	var line controlapi.LoadLine
	err := json.Unmarshal(p, &line)
	l.lines <- line
	return len(p), err
}

func (s *scriptedNodes) startLoad(body string, stalled chan struct{}) *startedLoad {
	ctx, disconnect := context.WithCancel(s.t.Context())
	l := &startedLoad{httptest.NewRecorder(), make(chan controlapi.LoadLine, 1000), disconnect, stalled}
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/_wlmsim/ctl/load", strings.NewReader(body))
	r.Header.Set("Accept", "application/x-ndjson")
	go func() {
		defer close(l.lines)
		s.handler.ServeHTTP(l, r)
	}()
	synctest.Wait()
	return l
}

// rest waits for the end of the response, and returns the lines that have not been read.
func (l *startedLoad) rest() (lines []controlapi.LoadLine) {
	for line := range l.lines {
		lines = append(lines, line)
	}
	return lines
}

func (l *startedLoad) result() controlapi.LoadResult {
	lines := l.rest()
	return lines[len(lines)-1].LoadResult
}

// after waits, and returns the latest line.
func (l *startedLoad) after(d time.Duration) (line controlapi.LoadLine) {
	time.Sleep(d)
	synctest.Wait()
	for len(l.lines) > 0 {
		line = <-l.lines
	}
	return line
}

func TestLoadRowsHistoryAndLogAddUpToItsTotals(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		l := s.startLoad(`{"for": "3500ms", "group": "g", "user": "al", "role": "ops"}`, nil)
		time.Sleep(1500 * time.Millisecond)
		require.Equal(s.t, "ctl-1", s.Status(s.t.Context()).Loads[0].Name)
		require.Equal(s.t, 200, s.post("kill", `{"node": "m1"}`).Code)
		require.Equal(s.t, 200, s.post("heal", "").Code)

		lines := l.rest()
		require.Len(s.t, lines, 6, "the start, three seconds, the end and the result")
		require.Equal(s.t, []string{`load "ctl-1" started: sending searches at 50/s for 3500ms to m1, m2, in group "g"`}, lines[0].Events)
		require.Empty(s.t, lines[1].Events)
		require.Equal(s.t, []string{"node m1 killed"}, lines[2].Events)
		require.Empty(s.t, lines[3].Events)
		require.Empty(s.t, s.Status(s.t.Context()).Loads)

		var inRows, inHistory uint64
		for _, line := range lines[1:5] {
			inRows += line.Second.Served
		}
		time.Sleep(3 * time.Second)
		for _, sample := range s.History().Samples {
			inHistory += sample.Loads["ctl-1"].Served
		}
		total := lines[5].LoadResult
		require.InDelta(s.t, 175, total.Served, 40)
		require.Equal(s.t, controlapi.LoadResult{Totals: total.Totals}, total, "no warning and nothing skipped")
		require.Equal(s.t, []uint64{total.Served, total.Served, total.Served}, []uint64{inRows, inHistory, uint64(len(s.searches))})
		s.locked(func() { require.Contains(s.t, s.log, `load "ctl-1" ended: `+total.String()) })

		toKilled := 0
		for _, r := range s.searches {
			got := []string{r.Header.Get(rest.HeaderGroup), r.Header.Get(rest.HeaderUser), r.Header.Get(rest.HeaderRole), r.Header.Get("X-Opaque-Id")}
			require.Equal(s.t, []string{"id1", "al", "ops", ""}, got)
			if r.URL.Host == "m1" {
				toKilled++
			}
		}
		require.InDelta(s.t, len(s.searches)/2, toKilled, 1, "a node that is down keeps its turn")
	})
}

func TestLoadViaOneNode(t *testing.T) {
	for via, want := range map[string]string{"m1": "m1", "leader": "m2"} {
		withScriptedNodes(t, func(s *scriptedNodes) {
			require.NotZero(s.t, s.startLoad(`{"for": "1s", "via": "`+via+`"}`, nil).result().Served)
			for _, r := range s.searches {
				require.Equal(s.t, want, r.URL.Host)
			}
		})
	}
}

func TestLoadEndsWithItsRequestAndLetsItsSearchesFinish(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		s.takes = 12 * time.Second
		l := s.startLoad(`{"takes": "10s"}`, nil)
		inFlight := l.after(2 * time.Second).InFlight
		l.disconnect()
		require.Equal(s.t, control.Searches{Served: inFlight}, l.result().Searches)
		require.Zero(s.t, s.aborted)
		require.Empty(s.t, s.Status(s.t.Context()).Loads)
	})
}

func TestLoadEndsOnTimeIfItsClientStopsReading(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		stalled := make(chan struct{})
		l := s.startLoad(`{"for": "2s"}`, stalled)
		time.Sleep(3 * time.Second)
		require.Empty(s.t, s.Status(s.t.Context()).Loads)
		close(stalled)
		require.InDelta(s.t, 100, l.result().Served, 30)
	})
}

func TestLoadWithoutFreeSlotsEndsOnTimeAndCountsWhatItSkipped(t *testing.T) {
	const body = `{"for": "3s"}`
	var planned uint64
	withScriptedNodes(t, func(s *scriptedNodes) { planned = s.startLoad(body, nil).result().Served })

	withScriptedNodes(t, func(s *scriptedNodes) {
		slots := make(chan struct{}, 10)
		s.Controller.ShowSlots(slots) // as a scenario does
		s.takes = time.Hour
		began := time.Now()
		r := s.startLoad(body, nil).result()
		require.InDelta(s.t, 8, time.Since(began).Seconds(), 0.5, "its duration and five seconds of grace")
		require.Equal(s.t, control.Searches{GaveUp: 10}, r.Searches)
		require.Equal(s.t, planned-10, r.Skipped)
		require.Contains(s.t, r.Stalled, "10 requests in flight")
		require.Empty(s.t, r.Failure)
		require.Empty(s.t, slots)

		r = s.startLoad(`{"for": "3s", "cancel_after": "10ms"}`, nil).result()
		require.Greater(s.t, r.GaveUp, uint64(100))
		require.Zero(s.t, r.Skipped)
	})
}

func TestFourLoadsRunAtOnceAndNeverShareAName(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		s.ShowLoads(func() []control.Totals { return []control.Totals{control.TotalsOf("ctl-2", &load.Tally{})} })
		var loads []*startedLoad
		for range 4 {
			loads = append(loads, s.startLoad(`{"for": "1s"}`, nil))
		}
		fifth := s.post("load", "")
		require.Equal(s.t, 409, fifth.Code)
		require.Contains(s.t, fifth.Body.String(), "at most 4 loads")

		for i, name := range []string{"ctl-1", "ctl-3", "ctl-4", "ctl-5"} {
			require.Equal(s.t, name, loads[i].result().Name)
		}
		require.Regexp(s.t, `^{"name":"ctl-6","served":\d+,[^\n]*}\n$`, s.post("load", `{"for": "1s"}`).Body.String())
	})
}

func TestLoadFollowsItsGroupAndWarnsOfWhatIsTrueNow(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		s.takes = 1500 * time.Millisecond // Some searches span each change.
		l := s.startLoad(`{"group": "g", "rate": "20/s"}`, nil)
		defer l.rest()
		defer l.disconnect()
		time.Sleep(500 * time.Millisecond)

		limited := []control.Group{{ID: "id2", Name: "g", NodeLimit: 2, By: cluster.ByGroup}}
		previous := ""
		for _, row := range []struct {
			groups   []control.Group
			permit   bool
			id, want string
		}{
			{[]control.Group{{ID: "id1", Name: "g"}}, false, "id1", `these searches belong to no bucket: group "g" has no limit`},
			{nil, false, "id1", `no search held a permit: no running node has a group named "g"`},
			{limited, true, "id2", ""},
			{[]control.Group{{ID: "id2", Name: "g", NodeLimit: 2, By: cluster.ByRole}}, false, "id2", `these searches belong to no bucket: group "g" is limited by role, and the load has no role`},
			{[]control.Group{{ID: "id2", Name: "g", NodeLimit: 2, NotEnforced: "monitor"}}, true, "id2", "the limit is not enforced: monitor"},
			{limited, true, "id2", ""},
		} {
			s.locked(func() { s.report.Groups, s.permit = row.groups, row.permit })
			for range 5 {
				require.Contains(s.t, []string{previous, "", row.want}, l.after(time.Second).Warning)
			}
			require.Equal(s.t, row.want, l.after(time.Second).Warning)
			s.locked(func() { require.Equal(s.t, row.id, s.searches[len(s.searches)-1].Header.Get(rest.HeaderGroup)) })
			previous = row.want
		}
	})
}

func TestLoadNamesItsFirstErrorAndAnInjectedFailure(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		s.locked(func() {
			s.status = http.StatusServiceUnavailable
			s.report.InjectedFailure = &control.InjectedFailure{Kind: "unavailable", Share: 1}
		})
		r := s.startLoad(`{"for": "1s", "via": "m1"}`, nil).result()
		require.EqualValues(s.t, len(s.searches), r.Failed)
		require.Equal(s.t, "m1: status 503 Service Unavailable", r.Failure)
		require.Contains(s.t, r.Injected, "DELETE /_wlmsim/throttle")
		require.Empty(s.t, r.Warning)
	})
}

// A real node gives the permits to the first two searches, and a hold keeps them in use.
func TestLoadCountsWhatTheNodeCounts(t *testing.T) {
	f := start(t, wlm.Profile310)
	require.Equal(t, 200, f.post("limit", `{"group": "g", "node_limit": 2, "by": "username"}`).Code)
	require.Equal(t, 200, f.post("hold", `{"node": "m1", "step": "coordinator.merged", "group": "g"}`).Code)
	ctx, disconnect := context.WithCancel(t.Context())
	defer disconnect()
	body := strings.NewReader(`{"group": "g", "user": "zoë: x", "rate": "200/s"}`)
	w, done := httptest.NewRecorder(), make(chan struct{})
	go func() {
		defer close(done)
		f.handler.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/_wlmsim/ctl/load", body))
	}()
	require.Eventually(t, func() bool {
		n := f.Status(t.Context()).Nodes[0]
		return n.Report != nil && n.Throttled >= 10
	}, time.Minute, 10*time.Millisecond)
	f.post("heal", "")
	disconnect()
	<-done

	var r controlapi.LoadResult
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &r))
	if r.GaveUp > 0 {
		t.Skip("the machine stalled for longer than the load waits for its last searches")
	}
	n := f.Status(t.Context()).Nodes[0]
	require.Equal(t, control.SearchesOf(n.Report), r.Searches)
	require.EqualValues(t, r.Throttled, *n.Groups[0].Throttled, "total_throttled")
	require.Empty(t, n.Groups[0].LastBurst)
}

func TestLoadNamesTheFaultsThatBeganBeforeIt(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		require.Equal(s.t, 200, s.post("partition", `{"sides": [["m1"]], "for": "1s"}`).Code)
		require.Equal(s.t, 200, s.post("slow", `{"sides": [["m2"]], "latency": "300ms"}`).Code)
		time.Sleep(2 * time.Second)
		require.Equal(s.t, 200, s.post("kill", `{"node": "m1"}`).Code)
		time.Sleep(5 * time.Minute) // The history keeps an active fault for longer than its samples.

		lines := s.startLoad(`{"for": "1s"}`, nil).rest()
		require.Len(s.t, lines[0].Events, 3)
		require.Regexp(s.t, "^fault f2 is already active: .*300ms", lines[0].Events[1])
		require.Equal(s.t, "node m1 is already down", lines[0].Events[2])
		require.Empty(s.t, lines[1].Events)
	})
}

func TestLoadNamesNoFaultThatHasEnded(t *testing.T) {
	withScriptedNodes(t, func(s *scriptedNodes) {
		require.Equal(s.t, 200, s.post("partition", `{"sides": [["m1"]], "for": "1s"}`).Code)
		time.Sleep(2 * time.Second)
		require.Len(s.t, s.startLoad(`{"for": "1s"}`, nil).rest()[0].Events, 1)
	})
}

func TestLoadSaysWhichSearchesItCanceledAtItsEnd(t *testing.T) {
	for _, row := range []struct {
		cancelAfter  string
		wantAbandons bool
	}{
		{"0s", true},
		{"1m", true},
		{"2s", false},
	} {
		withScriptedNodes(t, func(s *scriptedNodes) {
			s.takes = time.Hour
			began := time.Now()
			lines := s.startLoad(`{"for": "1s", "takes": "1s", "cancel_after": "`+row.cancelAfter+`"}`, nil).rest()
			require.LessOrEqual(s.t, time.Since(began), 7*time.Second)

			end := lines[len(lines)-2]
			require.NotZero(s.t, end.GaveUp)
			var want, got []string
			if row.wantAbandons {
				want = []string{fmt.Sprintf("the load canceled %d searches that still had no response 6s after its end, "+
					"so the latencies omit the slowest searches", end.GaveUp)}
			}
			for _, warning := range end.Conclusion.Warnings {
				if strings.HasPrefix(warning, "the load canceled") {
					got = append(got, warning)
				}
			}
			require.Equal(s.t, want, got, "cancel_after %s", row.cancelAfter)
		})
	}
}
