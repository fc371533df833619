package importer_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/textfile"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o666))
	return path
}

func readLog(t *testing.T, text string) *importer.Requests {
	r, err := importer.ReadLogs([]string{writeFile(t, text)}, importer.LogOptions{})
	require.NoError(t, err)
	return r
}

// imported writes a replay and reads it back.
func imported(t *testing.T, r *importer.Requests, c *importer.Cluster, set ...string) *scenario.File {
	d := r.Replay(c, "trace.csv")
	require.NoError(t, d.UnclearTimes)
	require.NoError(t, d.Verify())
	var trace bytes.Buffer
	require.NoError(t, r.WriteTrace(&trace))
	path := writeFile(t, string(d.Text()))
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), trace.Bytes(), 0o666))
	f, err := scenario.Read(path, set...)
	require.NoError(t, err)
	return f
}

func simulate(t *testing.T, f *scenario.File) *result.Result {
	r, err := fastmodel.Run(f, 1)
	require.NoError(t, err)
	return r
}

func TestLoggedDurationBelongsToTheWholeSearch(t *testing.T) {
	r, err := importer.ReadLogs([]string{"testdata/wide.csv"}, importer.LogOptions{})
	require.NoError(t, err)
	f := imported(t, r, fake{indices: week(), traffic: []traffic{{"logs-*", 15, 80, 265}}}.watch(t))
	got := simulate(t, f)
	require.InEpsilon(t, 262, got.Searches.Latency.P50, 0.1)
	require.InEpsilon(t, 0.080, got.Busy*3*13*got.SimulatedSeconds/float64(14*r.Len()), 0.05, "mean shard time")
}

func TestExpressionsSearchTheirOwnShards(t *testing.T) {
	idle := fake{indices: append(week(), "orders-v2", ".tasks"), responses: object{"/_cat/aliases": []object{{"alias": "orders", "index": "orders-v2"}}}}
	const log = "time;index;took\n0;orders;9\n1;logs-2026.03.17;9\n2;logs-*;9\n3;logs-2026.03.17, orders;9\n4;_all;9\n5;*;9\n6;.tasks;9\n"
	for seen, want := range map[*importer.Cluster][]int{idle.watch(t): {2, 2, 14, 4, 16, 16}, nil: {1, 1, 1, 2, 2, 2}} {
		f := imported(t, readLog(t, log), seen)
		var shards []int
		for _, row := range f.Trace("requests") {
			shards = append(shards, f.Cluster.Shards(row.Index))
		}
		require.Equal(t, want, shards)
		got := simulate(t, f)
		require.Equal(t, 6, got.Searches.Served)
		require.Equal(t, seen != nil, got.Groups["orders-v2"].Searches.Sent > 0)
	}
}

func TestOnlyDataNodesCoordinateByDefault(t *testing.T) {
	r := readLog(t, "time,user,index,duration_ms\n"+strings.Repeat("0.001,ann,logs,1000\n", 6))
	require.GreaterOrEqual(t, simulate(t, imported(t, r, nil, "groups.logs.node_limit=1")).Searches.Refused, 3)
}

func TestPseudonymsKeepTheChargedRole(t *testing.T) {
	r := readLog(t, "time,user,roles,index,duration_ms\n0,ann,analyst own_index,logs,1000\n0.1,bob,billing own_index,logs,1000\n0.2,cy,own_index billing,logs,9\n")
	f := imported(t, r, nil, "groups.logs.node_limit=1", "groups.logs.by=role", "load.requests.via=d1")
	require.Equal(t, 1, simulate(t, f).Searches.Refused)
}

func TestMoreIndicesThanGroups(t *testing.T) {
	log := "time,index\n"
	for i := range 101 {
		log += fmt.Sprintf("%d,app%d\n", i, i)
	}
	f := imported(t, readLog(t, log), nil)
	require.Equal(t, 101, simulate(t, f).Searches.Served)
	require.True(t, f.Imported.UsersAssumed && f.Imported.DurationsAssumed)
}

func TestClusterSuppliesMissingDurations(t *testing.T) {
	log := "time,user,index\n"
	for i := range 200 {
		log += fmt.Sprintf("%dms,ann,logs\n", 100*i)
	}
	f := imported(t, readLog(t, log), steady().watch(t))
	require.Equal(t, &scenario.Imported{Distortions: []scenario.Distortion{{Kind: scenario.LogNodes}, {Kind: scenario.LogMeanDurations, Count: 200}}}, f.Imported)
	require.InEpsilon(t, 120, simulate(t, f).Searches.Latency.Mean, 0.05)
}

// The files may be those of several applications, so they say nothing about the nodes.
func TestFilesAreNotNodes(t *testing.T) {
	a, b := writeFile(t, "time\n0\n9\n"), writeFile(t, "time\n1\n8\n")
	r, err := importer.ReadLogs([]string{a, b, writeFile(t, "")}, importer.LogOptions{})
	require.NoError(t, err)
	require.Contains(t, imported(t, r, nil).Imported.Distortions, scenario.Distortion{Kind: scenario.LogNodes})
	_, err = importer.ReadLogs([]string{a, a}, importer.LogOptions{})
	require.ErrorContains(t, err, "count twice")
}

// Any names give a valid scenario that serves the search, and the user stays the same text.
func FuzzNames(f *testing.F) {
	for _, name := range []string{"=1+1", "null", "a: b # c", "*", "1e3", "'@x", "<logs-{now/d}>", "eu:Logs,-old", "a\"\nb", "[x]", "&é", "_", "-x", "a*b*", "<.>", "+.a"} {
		f.Add(name, name)
	}
	f.Fuzz(func(t *testing.T, user, index string) {
		var log strings.Builder
		require.NoError(t, csv.NewWriter(&log).WriteAll([][]string{{"time", "user", "roles", "index", "takes"}, {"0s", textfile.EscapeCell(user), "", index, "1ms"}}))
		r, err := importer.ReadLogs([]string{writeFile(t, log.String())}, importer.LogOptions{KeepNames: true})
		if err != nil || user == "" || strings.Contains(user, "\r") || strings.ToValidUTF8(user, "") != user {
			t.Skip()
		}
		require.Equal(t, 1, simulate(t, imported(t, r, nil)).Users[user].Served)
	})
}

func TestOddIndexNamesSurviveTheTrace(t *testing.T) {
	for _, name := range []string{"\x1b[31m", "##[error]y", "#\u00a0a", "=1+1", "null", "<<"} {
		f := imported(t, readLog(t, "time,index,took\n0,logs,9\n1,"+name+",9\n"), nil)
		require.Equal(t, 2, simulate(t, f).Searches.Served, "%q", name)
	}
}

func TestImportPrintsTheNumberOfNodes(t *testing.T) {
	for log, want := range map[string]string{
		"time,node\n0s,a\n1s,b\n2s,a\n": "measured  3 searches in 2s, on 2 nodes\n",
		"time,node\n0s,a\n2s,\n":        "measured  2 searches in 2s, on 1 node\n",
		"time\n0s\n2s\n":                "assumed   the cluster has 3 data nodes",
	} {
		var printed strings.Builder
		readLog(t, log).Replay(nil, "trace.csv").Report(&printed)
		require.Contains(t, printed.String(), want)
	}
}

func TestLoggedAddressMatchesItsNodeWithOrWithoutAPort(t *testing.T) {
	node := func(name, ip string) object { return object{"name": name, "ip": ip, "roles": []string{"data"}} }
	f := steady()
	f.responses = object{"/_nodes/_all/os,thread_pool": object{"nodes": object{
		"n1": node("n1", "192.0.2.1"), "n2": node("n2", "192.0.2.2"), "n3": node("n3", "192.0.2.10"),
	}}}
	seen := watchThrough(t, f, "/no such route", 0, nil)
	for logged, want := range map[string]string{"192.0.2.2": "d2", "192.0.2.10": "d3", "192.0.2.10:9200": "d3"} {
		r := readLog(t, "time,index,node\n0,logs,"+logged+"\n")
		require.Equal(t, want, imported(t, r, seen).Trace("requests")[0].Node, logged)
	}
}
