package importer_test

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// pagedRules is a cluster that pages its rules as OpenSearch does: it sorts them by ID only if the request has
// search_after, and names the last ID of every full page.
type pagedRules struct {
	fake
	rules []object // in the order of their creation
	// rejects may return a status for the request with a number, counted from 0.
	rejects func(request int) int
	// dropsQuery makes the cluster miss search_after.
	dropsQuery bool
	queries    []string
}

func newPagedRules(count int) *pagedRules {
	p := &pagedRules{fake: steady()}
	for i := range count {
		id := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
		p.rules = append(p.rules, object{"id": id, "workload_group": "id", "index_pattern": []string{fmt.Sprint("index-", i)}})
	}
	p.responses = object{
		"/_wlm/workload_group": object{"workload_groups": []object{
			{"_id": "id", "name": "g", "resiliency_mode": "soft", "resource_limits": object{"cpu": 0.1}},
		}},
		"/_cluster/settings": object{"defaults": object{"wlm.autotagging.max_rules": "200"}},
	}
	return p
}

func (p *pagedRules) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != "/_rules/workload_group" {
		return p.fake.RoundTrip(r)
	}
	p.queries = append(p.queries, r.URL.RawQuery)
	if p.rejects != nil {
		if status := p.rejects(len(p.queries) - 1); status != 0 {
			return (&httptest.ResponseRecorder{Code: status}).Result(), nil
		}
	}

	const pageSize = 50
	rules := slices.Clone(p.rules)
	if after := r.URL.Query().Get("search_after"); after != "" && !p.dropsQuery {
		rules = slices.DeleteFunc(rules, func(rule object) bool { return rule["id"].(string) <= after })
		slices.SortFunc(rules, byID)
	}
	page := object{"rules": rules[:min(len(rules), pageSize)]}
	if len(rules) >= pageSize {
		page["search_after"] = []any{rules[pageSize-1]["id"]}
	}
	p.responses[r.URL.Path] = page
	return p.fake.RoundTrip(r)
}

func byID(a, b object) int { return cmp.Compare(a["id"].(string), b["id"].(string)) }

// importFrom watches a cluster for three seconds of virtual time, and reads the scenario back.
func importFrom(t *testing.T, f *fake, transport http.RoundTripper) *scenario.File {
	var seen *importer.Cluster
	synctest.Test(t, func(t *testing.T) {
		var err error
		f.start = time.Now()
		seen, err = importer.Watch(t.Context(), importer.Login{URL: "http://fake.invalid", Transport: transport}, 3*time.Second, func(time.Duration) {})
		require.NoError(t, err)
	})
	return parseDraft(t, seen)
}

func parseDraft(t *testing.T, seen *importer.Cluster) *scenario.File {
	file, err := scenario.Parse("imported.yaml", seen.Draft(1, true).Text())
	require.NoError(t, err)
	return file
}

func importWarnings(f *scenario.File) string {
	return strings.Join(cmp.Or(f.Imported, &scenario.Imported{}).Warnings, "\n")
}

func requireEachRuleOnce(t *testing.T, count int, f *scenario.File) {
	var want, got []string
	for i := range count {
		want = append(want, fmt.Sprint("index-", i))
	}
	for _, r := range f.Rules {
		got = append(got, r.Indices...)
	}
	slices.Sort(want)
	slices.Sort(got)
	require.Equal(t, want, got)
	require.NotContains(t, importWarnings(f), "rules")
}

var ruleCounts = []int{49, 50, 51, 100, 500}

func TestEachRuleOfOpenSearchIsImportedOnce(t *testing.T) {
	for _, count := range ruleCounts {
		t.Run(fmt.Sprint(count, " rules"), func(t *testing.T) {
			p := newPagedRules(count)
			requireEachRuleOnce(t, count, importFrom(t, &p.fake, p))
			require.Empty(t, p.queries[0])
			require.Equal(t, count < 50, len(p.queries) == 1, "only a full page is followed by a sorted request")
		})
	}
	t.Run("the first page ends with the highest ID", func(t *testing.T) {
		p := newPagedRules(70)
		slices.SortFunc(p.rules, byID)
		p.rules = slices.Concat(p.rules[20:], p.rules[:20])
		requireEachRuleOnce(t, 70, importFrom(t, &p.fake, p))
	})
}

func TestEachRuleOfWlmsimIsImportedOnce(t *testing.T) {
	for _, count := range ruleCounts {
		t.Run(fmt.Sprint(count, " rules"), func(t *testing.T) {
			if testing.Short() && count > 51 {
				t.Skip("slow")
			}
			text := "cluster: {managers: 1, data: 1, settings: {wlm.autotagging.max_rules: 500}}\ngroups: {g: {}}\nrules:\n"
			for i := range count {
				text += fmt.Sprintf("  r%d: {group: g, indices: [index-%[1]d]}\n", i)
			}
			var seen *importer.Cluster
			var err error
			simtest.Run(t, simtest.Options{Scenario: text, Seed: 1}, func(c *simtest.Cluster) {
				seen, err = importer.Watch(c.Context(), importer.Login{URL: c.URL("m1"), Transport: c.Transport()}, time.Second, func(time.Duration) {})
			})
			require.NoError(t, err)
			requireEachRuleOnce(t, count, parseDraft(t, seen))
		})
	}
}

func TestMissingRulesCauseAWarning(t *testing.T) {
	from := func(first, status int) func(int) int {
		return func(request int) int {
			if request < first {
				return 0
			}
			return status
		}
	}
	for _, test := range []struct {
		name       string
		rejects    func(int) int
		dropsQuery bool
		want       string
	}{
		{"sorting is forbidden", from(1, 400), false, `only 50 rules .* rules are missing.*indices\.id_field_data\.enabled`},
		{"the route vanishes", from(1, 404), false, `only 50 rules .* rules are missing.*404`},
		{"a later page fails", from(2, 500), false, `only [6-9]\d rules .* rules are missing.*500`},
		{"a proxy drops the query", nil, true, `only 50 rules .* rules are missing.*the pages repeat`},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := newPagedRules(120)
			p.rejects, p.dropsQuery = test.rejects, test.dropsQuery
			f := importFrom(t, &p.fake, p)
			require.Regexp(t, test.want, importWarnings(f))
			require.Contains(t, importWarnings(f), fmt.Sprintf("only %d rules", len(f.Rules)))
		})
	}
}

func TestSearchPoolHasTheSizeInTheClusterSettings(t *testing.T) {
	size := func(n string) object {
		return object{"cluster.thread_pool.search.size": n, "cluster.thread_pool.search.queue_size": "7"}
	}
	for _, test := range []struct {
		name     string
		settings object
		want     int
	}{
		{"not resized", object{}, 13},
		{"persistent", object{"persistent": size("16")}, 16},
		{"transient wins", object{"persistent": size("16"), "transient": size("5")}, 5},
		{"only in a node's configuration", object{"defaults": size("16")}, 13},
		{"no number", object{"persistent": size("16"), "transient": size("many")}, 16},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := steady()
			f.responses = object{"/_cluster/settings": test.settings}
			got := importFrom(t, &f, &f).Cluster
			require.Equal(t, []int{test.want, 1000}, []int{got.Workers, got.Queue})
		})
	}
}

// OpenSearch responds with 200 even if some nodes have failed to contribute.
func TestFailedNodesCauseAWarning(t *testing.T) {
	info, stats := new(steady()).nodeResponses()
	for _, test := range []struct {
		path string
		body object
		want string
	}{
		{"/_nodes/_all/os,thread_pool", object{"nodes": info}, "only 8 of the cluster's 9 nodes responded"},
		{"/_nodes/stats/indices/search", object{"nodes": stats}, "some nodes did not report their counters"},
		{"/_wlm/stats", object{}, "some nodes did not report their counters"},
	} {
		for failed := range 2 {
			t.Run(fmt.Sprint(test.path, " ", failed), func(t *testing.T) {
				p := newPagedRules(1)
				body := maps.Clone(test.body)
				body["_nodes"] = object{"total": 8 + failed, "successful": 8, "failed": failed}
				p.responses[test.path] = body
				require.Equal(t, failed > 0, strings.Contains(importWarnings(importFrom(t, &p.fake, p)), test.want))
			})
		}
	}
}
