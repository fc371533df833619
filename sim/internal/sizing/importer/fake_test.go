package importer_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
)

type object = map[string]any

// traffic is searches at a steady rate.
type traffic struct {
	pattern                 string
	rate, shardMS, searchMS float64
}

// fake is a cluster of three data nodes and five small managers, whose indices have two shards.
type fake struct {
	indices []string
	traffic []traffic
	// status may fail a request; 0 lets it pass and -1 lets it time out.
	status func(path string, second int) int
	// uptime gives the seconds that a counter covers; negative: it is missing.
	uptime    func(name string, second float64) float64
	responses object // by path
	start     time.Time
}

func (f *fake) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if f.status != nil {
		if status := f.status(r.URL.Path, int(time.Since(f.start).Seconds())); status < 0 {
			<-r.Context().Done()
			return nil, r.Context().Err()
		} else if status > 0 {
			w.WriteHeader(status)
		}
	}
	f.ServeHTTP(w, r)
	return w.Result(), nil
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	list, stats := f.indexResponses()
	info, nodeStats := f.nodeResponses()
	responses := object{
		"/_cat/indices": list, "/_stats/search": object{"indices": stats},
		"/_nodes/_all/os,thread_pool": object{"nodes": info}, "/_nodes/stats/indices/search": object{"nodes": nodeStats},
	}
	maps.Copy(responses, f.responses)
	if responses[r.URL.Path] == nil {
		w.WriteHeader(http.StatusBadRequest)
	}
	json.NewEncoder(w).Encode(responses[r.URL.Path])
}

func (f *fake) seconds(name string) float64 {
	if f.uptime == nil {
		return time.Since(f.start).Seconds()
	}
	return f.uptime(name, time.Since(f.start).Seconds())
}

func (f *fake) indexResponses() (list []object, stats object) {
	stats = object{}
	for _, name := range f.indices {
		var queries, millis float64
		for _, t := range f.traffic {
			if cluster.MatchPattern(t.pattern, name) {
				queries += 2 * t.rate * f.seconds(name)
				millis += 2 * t.rate * f.seconds(name) * t.shardMS
			}
		}
		if f.seconds(name) >= 0 {
			list = append(list, object{"index": name, "pri": "2", "rep": "1"})
			stats[name] = object{"total": object{"search": object{"query_total": int(queries), "query_time_in_millis": int(millis)}}}
		}
	}
	return list, stats
}

func (f *fake) nodeResponses() (info, stats object) {
	info, stats = object{}, object{}
	add := func(name, role string, workers int) {
		info[name] = object{"name": name, "roles": []string{role}, "thread_pool": object{"search": object{"size": workers, "queue_size": 1000}}}
	}
	for i := range 5 {
		add(fmt.Sprint("manager", i), "cluster_manager", 2)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		add(name, "data", 13)
		var total, millis float64
		for _, t := range f.traffic {
			total += t.rate * f.seconds(name) / 3
			millis += t.rate * f.seconds(name) / 3 * t.searchMS
		}
		if f.seconds(name) >= 0 {
			stats[name] = object{"indices": object{"search": object{"request": object{"took": object{"total": int(total), "time_in_millis": int(millis)}}}}}
		}
	}
	return info, stats
}

// watch watches for 20 seconds of virtual time.
func (f fake) watch(t *testing.T) (seen *importer.Cluster) {
	synctest.Test(t, func(t *testing.T) {
		var err error
		f.start = time.Now()
		seen, err = importer.Watch(t.Context(), importer.Login{URL: "http://fake.invalid", Transport: &f}, 20*time.Second, func(time.Duration) {})
		require.NoError(t, err)
	})
	return seen
}

func week() (indices []string) {
	for day := range 7 {
		indices = append(indices, fmt.Sprint("logs-2026.03.", 11+day))
	}
	return indices
}
