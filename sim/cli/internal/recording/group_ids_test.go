package recording

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// id returns a group's ID that consists of one letter.
func id(letter string) string { return strings.Repeat(letter, 22) }

func creation(g scenario.Group, letter string) *cluster.CreateGroup {
	c := &cluster.CreateGroup{Group: g.Create()}
	c.Group.ID = id(letter)
	return c
}

// replayed runs a draft's file as it is stored.
func replayed(t *testing.T, d *draft) *result.Result {
	f, err := scenario.Parse("r.yaml", scenario.Print(&d.file))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{Keep: 1})
	require.NoError(t, err)
	return r
}

func TestOnlyGroupsThatHadASharedLimitKeepTheirIDs(t *testing.T) {
	shared, local := scenario.Group{Name: "g", SharedLimit: 2}, scenario.Group{Name: "g", NodeLimit: 2}
	numbered := scenario.Group{Name: "g#2", SharedLimit: 2}
	share, deletion := new(shared.Update()), &cluster.DeleteGroup{Name: "g"}
	type commands = []cluster.Command
	rows := []struct {
		name     string
		commands commands
		want     map[string]string
	}{
		{"a node limit", commands{creation(local, "a")}, nil},
		{"a shared limit", commands{creation(shared, "a")}, map[string]string{"g": id("a")}},
		{"an ID that looks like a list item", commands{creation(shared, "-")}, map[string]string{"g": id("-")}},
		{"an ID that looks like a number", commands{creation(shared, "1")}, map[string]string{"g": id("1")}},
		{"a later shared limit", commands{creation(local, "a"), share}, map[string]string{"g": id("a")}},
		{"created again", commands{creation(shared, "a"), deletion, creation(shared, "b")}, map[string]string{"g": id("a"), "g#2": id("b")}},
		{"shared only when created again", commands{creation(local, "a"), deletion, creation(shared, "b")}, map[string]string{"g#2": id("b")}},
		{"a creation that failed and was repeated", commands{creation(shared, "a"), creation(shared, "b")}, map[string]string{"g": id("b")}},
		{"a name like a key", commands{creation(numbered, "c"), creation(local, "a"), deletion, creation(shared, "b")},
			map[string]string{"g#2#1": id("c"), "g#2": id("b")}},
	}

	enable := &cluster.PutSettings{}
	enable.Persistent = map[string]*string{cluster.SettingMode: new(string(cluster.Enabled))}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			var events []event
			for i, c := range append(commands{enable}, row.commands...) {
				at := time.Duration(i) * time.Second
				events = append(events, event{node: "m1", command: c, from: at, to: at + ms, ended: true, response: load.Response{Status: http.StatusOK}})
			}
			d := draftOf(events...)
			require.Equal(t, row.want, d.file.GroupIDs)

			names := replayed(t, d).Names
			for _, id := range row.want {
				require.Contains(t, names, id, "the replay has created a group with this ID")
			}
		})
	}
}

// With these IDs, creating "d" last would add up to 1.0000000000000002. The live cluster created "c" last.
func TestIDsAreLeftOutOnlyIfTheGroupsCannotBeCreatedWithThem(t *testing.T) {
	record := func(sharedGroups string) *draft {
		state := cluster.Empty()
		for _, g := range []struct {
			name, letter string
			cpu          float64
		}{{"a", "z", 0.1}, {"b", "x", 0.2}, {"d", "w", 0.4}, {"c", "y", 0.3}} {
			group := scenario.Group{Name: g.name, ResourceLimits: map[string]float64{"cpu": g.cpu}}
			if strings.Contains(sharedGroups, g.name) {
				group.SharedLimit = 1
			}
			var err error
			state, err = cluster.Apply(state, creation(group, g.letter))
			require.NoError(t, err)
		}
		return newDraft(scenario.Cluster{Nodes: 1}, snapshot{initial: state, leftOut: omissions{}, status: &control.Status{}}, "r.yaml")
	}

	d := record("a")
	require.Equal(t, map[string]string{"a": id("z")}, d.file.GroupIDs, "the other groups can get other IDs")
	require.Equal(t, check.Passed, replayed(t, d).Verdict)

	d = record("abcd")
	require.Equal(t, omissions{sharedOwners: 4}, d.leftOut)
	run := replayed(t, d)
	require.Equal(t, check.Passed, run.Verdict)
	_, lines := d.verdict([]*result.Result{run})
	require.Contains(t, lines[0], "Did not reproduce")
}

func TestCountersAreSummedOnlyForATraceOfAGroupWithAnID(t *testing.T) {
	for _, row := range []struct {
		name   string
		shared scenario.Limit
		traces []*trace
		want   []scenario.Expression
	}{
		{"ID and trace", 2, []*trace{{}}, []scenario.Expression{"38 <= stats.m1.g.total_throttled + stats.m2.g.total_throttled <= 42"}},
		{"no ID", 0, []*trace{{}}, []scenario.Expression{"38 <= stats.m2.g.total_throttled <= 40", "stats.m1.g.total_throttled == 1"}},
		{"steps", 2, nil, []scenario.Expression{"stats.m1.g.total_throttled == 1", "stats.m2.g.total_throttled == 39"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			d := draftOf()
			d.traces = row.traces
			d.declareGroup(&creation(scenario.Group{Name: "g", NodeLimit: 1, SharedLimit: row.shared}, "a").Group)
			require.Equal(t, row.want, d.expectedCounters([]counter{{"m1", "g", 1, true}, {"m2", "g", 39, true}}))
		})
	}
}

func TestVerdictNeedsTheLiveCausesOfThe429s(t *testing.T) {
	counts := func(full, unavailable int) (c outcome.Counts) {
		c.By[outcome.Served], c.By[outcome.SharedLimit], c.By[outcome.OwnerUnavailable] = 100, full, unavailable
		return c
	}
	for _, row := range []struct {
		name     string
		traces   []*trace
		replayed outcome.Counts
		want     string
	}{
		{"the same total from another cause", []*trace{{}}, counts(200, 0), "Did not reproduce"},
		{"5% of all 429s from another cause", []*trace{{}}, counts(186, 14), "Reproduced within 5%"},
		{"one more", []*trace{{}}, counts(187, 13), "Did not reproduce"},
		{"steps have no tolerance", nil, counts(177, 23), "Did not reproduce"},
		{"equal steps", nil, counts(176, 24), "Reproduced,"},
	} {
		t.Run(row.name, func(t *testing.T) {
			d := &draft{traces: row.traces, live: counts(176, 24)}
			_, lines := d.verdict([]*result.Result{{Verdict: check.Passed, Searches: row.replayed.Searches()}})
			require.True(t, strings.HasPrefix(lines[0], row.want), lines[0])
			require.Regexp(t, `^  429s, owner unavailable +24 +\d+$`, lines[len(lines)-1])
		})
	}
}
