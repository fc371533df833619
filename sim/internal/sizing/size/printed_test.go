package size_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// The test in this file does what a user does. It sizes a limit for a cluster, sends that cluster only the printed
// requests, enforces the limit, and sends the true searches again.

// siteCluster has series of indices whose names are easy to confuse. The aliases web and ev-* stand for data streams.
const siteCluster = `
cluster:
  nodes: %d
  workers: 200
  settings: {wlm.workload_group.mode: %s}
  indices: {app-2027.01.02: {}, app-2027.01.03: {}, app-audit: {}, app-raw-01: {}, app-raw-eu-01: {}, shop-01: {}, blog-01: {},
    crm: {}, .ds-web-000001: {}, .ds-ev-2027.01.03-000001: {}}
  aliases: {today: [app-2027.01.03], web: [.ds-web-000001], ev-2027.01.03: [.ds-ev-2027.01.03-000001], org-1: [crm], org-2: [shop-01],
    a: [crm], b: [crm], c: [crm], d: [crm], e: [crm], f: [crm], g: [crm], h: [crm], i: [crm], j: [crm], k: [crm]}
`

// siteGroups are the groups and rules of a cluster that already has some, or of a file that plans them.
const siteGroups = `
groups:
  main: {by: username, node_limit: none, resource_limits: {memory: 0.5}, settings: {search.default_search_timeout: 100ms}}
  side: {node_limit: none, resource_limits: {memory: 0.4}}
  batch: {node_limit: none}
rules:
  main: {group: main, indices: [app-*, shop-*, ev-*, web, crm]}
  side: {group: side, indices: [app-raw-*, blog-*]}
  batch: {group: batch, users: [etl]}
`

// siteClients has the index expressions that each kind of client sends.
var siteClients = [][]string{
	{"app-2027.01.03"}, {"app-2*"}, {"today"}, {"app-audit"}, {"app-raw-01"}, {"app-raw-eu-01"}, {"app-*"}, {"shop-01"},
	{"shop-01,blog-01", "shop-01", "blog-01"}, {"web"}, {"ev-2027.01.03"}, {"org-1", "org-2"}, strings.Fields("crm a b c d e f g h i j k"),
}

const siteTime = 20 * time.Second

func generateSiteSearches(random *rand.Rand, nodes int) (all []realSearch) {
	for _, client := range random.Perm(len(siteClients))[:4] {
		took := pick(random, 200, 500, 1500)
		for i := range 36 {
			all = append(all, realSearch{
				start: random.IntN(int(siteTime.Milliseconds())), took: took + random.IntN(took),
				user: pick(random, "ann", "ann", "bob", "etl"), index: siteClients[client][i%len(siteClients[client])],
				node: fmt.Sprint("m", 1+random.IntN(nodes)),
			})
		}
	}
	sortByStart(all)
	return all
}

// replay sends the searches at their times, and returns the status of each.
func replay(c *simtest.Cluster, searches []realSearch) (statuses []int) {
	began := time.Now()
	var sent []*simtest.PendingSearch
	for _, s := range searches {
		time.Sleep(time.Duration(s.start)*time.Millisecond - time.Since(began))
		takes := time.Duration(s.took) * time.Millisecond
		sent = append(sent, c.Search(simtest.Search{User: s.user, Index: s.index, Via: s.node, Takes: takes}))
	}
	for _, s := range sent {
		statuses = append(statuses, s.Wait().Status)
	}
	return statuses
}

// describeSite returns the path of a scenario for the cluster and its searches, made from the given source.
// site is the cluster without groups.
func describeSite(t *testing.T, c *simtest.Cluster, site, source string, searches []realSearch, hasUsers bool) string {
	log := "time,user,index,duration_ms,node\n"
	for _, s := range searches {
		if !hasUsers {
			s.user = ""
		}
		log += fmt.Sprintf("%s,%s,%q,%d,%s\n", stamp(s.start, millis), s.user, s.index, s.took, s.node)
	}
	requests, err := readLogs([]string{writeFile(t, log)}, importer.LogOptions{KeepNames: true})
	require.NoError(t, err)

	var seen *importer.Cluster
	switch source {
	case "file":
		trace := "time,user,index,takes,node\n"
		for _, s := range searches {
			trace += fmt.Sprintf("%dms,%s,%q,%dms,%s\n", s.start, s.user, s.index, s.took, s.node)
		}
		path := writeFile(t, site+siteGroups+"load: {all: {trace: trace.csv, via: trace}}")
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(trace), 0o600))
		return path
	case "log and URL":
		seen = watch(t, c)
	case "polls", "counters":
		done := make(chan []int)
		go func() { done <- replay(c, searches) }()
		defer func() { <-done }()
		if source == "counters" {
			seen, err = importer.Watch(c.Context(), loginTo(c), siteTime, func(time.Duration) {})
			require.NoError(t, err)
			return writeFile(t, string(seen.Draft(1, true).Text()))
		}
		seen, requests, err = importer.Poll(c.Context(), loginTo(c), siteTime, func(time.Duration, int) {}, func(string) {})
		require.NoError(t, err)
	}
	return writeImport(t, requests, seen)
}

// plannedGroup returns the group that a scenario gives to a search. ok is false if the scenario has no such search.
func plannedGroup(f *scenario.File, s realSearch) (group string, ok bool) {
	tagger := f.Tagger()
	for _, l := range f.Load {
		for planned := range f.Senders(&l) {
			// Counters show only the indices behind an expression.
			sameIndices := l.Trace == "" && slices.Equal(f.Cluster.Resolve(planned.Index), f.Cluster.Resolve(s.index))
			if planned.Index == s.index || sameIndices {
				return cmp.Or(planned.Group, tagger.Group(s.user, nil, planned.Index)), true
			}
		}
	}
	return "", false
}

// follow sends each printed request whose condition holds.
func follow(t *testing.T, c *simtest.Cluster, requests []result.Request) {
	var created struct {
		ID string `json:"_id"`
	}
	for _, r := range requests {
		var body struct{ Name string }
		require.NoError(t, json.Unmarshal(r.Body, &body))
		name, isUpdate := strings.CutPrefix(r.Path, "_wlm/workload_group/")
		_, exists := c.GetGroups("m1")[cmp.Or(body.Name, name)]
		switch {
		case r.Path == "_cluster/settings", isUpdate && exists:
			put(t, c, r.Path, string(r.Body))
		case body.Name != "":
			if created.ID = ""; !exists {
				require.NoError(t, json.Unmarshal(put(t, c, r.Path, string(r.Body)), &created))
			}
		case !isUpdate && created.ID != "":
			put(t, c, r.Path, strings.ReplaceAll(string(r.Body), "GROUP_ID", created.ID))
		}
	}
	time.Sleep(6 * time.Second) // The nodes load the rules.
}

// joins reports whether its coordinator counts a search in a group.
func joins(c *simtest.Cluster, s realSearch, group string) bool {
	before := c.Stats(s.node, group).TotalCompletions
	replay(c, []realSearch{{user: s.user, index: s.index, took: 1, node: s.node}})
	time.Sleep(10 * time.Millisecond)
	return c.Stats(s.node, group).TotalCompletions > before
}

func TestPrintedRequestsBuildTheClusterThatWasSized(t *testing.T) {
	// The last of the quick cases has three nodes.
	forGeneratedCases(t, 8, 60, func(t *testing.T, random *rand.Rand, _ claimCounts) {
		source, nodes := pick(random, "log", "log and URL", "polls", "counters", "file"), pick(random, 1, 1, 3)
		searches := generateSiteSearches(random, nodes)
		site := fmt.Sprintf(siteCluster, nodes, pick(random, "monitor_only", "enabled"))
		before := site
		hasGroups := source != "log" && source != "counters" && random.IntN(3) == 0
		if hasGroups && source == "polls" {
			// Polls show no users, so they cannot size beside a rule that names one. They also miss brief searches.
			before += strings.NewReplacer("users: [etl]", "indices: [etl]", "100ms", "400ms").Replace(siteGroups)
		} else if hasGroups {
			before += siteGroups
		}
		simtest.Run(t, simtest.Options{Scenario: before}, func(c *simtest.Cluster) {
			path := describeSite(t, c, site, source, searches, hasGroups || random.IntN(2) == 0)
			f, err := scenario.Read(path)
			require.NoError(t, err)
			f = f.Filled()
			var groups []string
			for _, s := range searches {
				if group, _ := plannedGroup(f, s); group != "" {
					groups = append(groups, group)
				}
			}
			require.NotEmpty(t, groups, "no search of the scenario is in a group")
			group := pick(random, groups...)
			options := size.Options{Goals: []string{fmt.Sprintf("%s.throttled < %v%%", group, 100*claimedShare)}, Seed: 1, Runs: 2}
			if source == "polls" {
				// Polls can see too little of a group. size then declines, and prints no requests to follow.
				if _, err := size.Read(path, options); err != nil && strings.HasPrefix(err.Error(), "no limit for group") {
					t.Log(err)
					return
				}
			}
			s := answer(t, path, options).Sizing
			if strings.Contains(s.Answer[0], "too few random searches") { // Counters give random arrivals.
				options.Runs = 100
				s = answer(t, path, options).Sizing
			}
			t.Logf("source: %s, nodes: %d, has groups: %v, group: %s, %s", source, nodes, hasGroups, group, s.Answer[0])
			needsHeader := false
			for _, r := range s.Requests {
				t.Log(r.Path, string(r.Body))
				needsHeader = needsHeader || strings.Contains(r.When, "workloadGroupId")
			}
			require.NotEmpty(t, s.Requests)
			follow(t, c, s.Requests)

			checked, moved := map[[2]string]bool{}, false
			for _, search := range searches {
				planned, ok := plannedGroup(f, search)
				if key := [2]string{search.user, search.index}; ok && !checked[key] && !(needsHeader && planned == group) {
					checked[key] = true
					if joins(c, search, group) != (planned == group) {
						moved = true
						assert.True(t, namesAsMovable(s, search.index, group), "search %v is planned for group %q", key, planned)
					}
				}
			}

			put(t, c, "_wlm/workload_group/"+group, `{"resiliency_mode": "enforced"}`)
			time.Sleep(time.Second) // All nodes apply the update.
			throttled, planned := 0, 0
			for i, status := range replay(c, searches) {
				if g, _ := plannedGroup(f, searches[i]); g == group {
					planned++
				}
				if status == http.StatusTooManyRequests {
					throttled++
				}
			}
			if source != "counters" && !moved { // Counters hide bursts, as the answer says.
				assert.Less(t, float64(throttled)/float64(planned), enoughShare, "%d of %d searches are throttled", throttled, planned)
			}
		})
	})
}
