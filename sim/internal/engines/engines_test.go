package engines_test

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func collectKeys(t reflect.Type, names map[string]bool) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		collectKeys(t.Elem(), names)
	case reflect.Struct:
		for _, field := range reflect.VisibleFields(t) {
			if tag, tagged := field.Tag.Lookup("yaml"); tagged {
				if tag[0] != ',' {
					names[engines.NameOf(t, field)] = true
				}
				collectKeys(field.Type, names)
			}
		}
	}
}

func TestEveryKeyHasOneEntry(t *testing.T) {
	keys := map[string]bool{}
	collectKeys(reflect.TypeFor[scenario.File](), keys)
	var listed []string
	for _, e := range engines.Table {
		listed = append(listed, strings.Fields(e.Keys)...)
		require.Zero(t, e.Ignored&e.Rejected|e.Limited&(e.Ignored|e.Rejected), e.Keys)
		require.False(t, e.Limited != 0 && e.Note == "", e.Keys)
		require.Equal(t, e.Rejected&(engines.Live|engines.OpenSearch|engines.Up) != 0, e.Advice != "", "the error of Check needs advice: %s", e.Keys)
	}
	slices.Sort(listed)
	require.Equal(t, slices.Sorted(maps.Keys(keys)), listed, "say in table.go what each engine does with a new key")
}

func TestIgnoredKeysAreNamedWithTheirLines(t *testing.T) {
	const run = `cluster:
  latency: 5ms
  loss: 0.5
  storage: bolt
  indices: {logs: {cpu: 1, takes: 200ms}}
load: {a: {rate: 50/s, for: 10s}}
steps: [{at: 1s, crash: d1}]
expect: [1 == 1]
under: {reviewed: [2 == 2]}`
	const race = `cluster: {loss: 0.5, indices: {logs: {takes: 0s}}}
explore:
  node: m1
  actors:
    x:
      - {search: a, takes: 1s}`
	for _, row := range []struct {
		engine        engines.Engine
		text, profile string
		set, want     []string
	}{
		{engine: engines.Run, text: run, profile: "reviewed"},
		{engine: engines.SimtestRun, text: run},
		{engine: engines.Size, text: run, want: []string{"3: cluster.loss", "4: cluster.storage", "5: cluster.indices.logs.cpu", "7: steps", "8: expect", "9: under"}},
		{engine: engines.Up, text: run, want: []string{"2: cluster.latency", "3: cluster.loss", "7: steps", "8: expect", "9: under"}},
		{engine: engines.ExploreNode, text: race, want: []string{"1: cluster.loss", "6: explore.actors.x[0].takes"}},
		{engine: engines.SimtestRun, text: race, want: []string{"3: explore"}},
		{engine: engines.Run, text: run, set: []string{"expect=[1 == 2]"}},
		{engine: engines.Run, text: run, set: []string{"expect=[1 == 2]"}, profile: "reviewed", want: []string{"9: --set expect"}},
	} {
		f, err := scenario.Parse("f", []byte(row.text), row.set...)
		require.NoError(t, err)
		var r result.Result
		r.Warn(row.engine.Ignored(f, row.profile)...)
		var got []string
		for _, w := range r.Warnings {
			what, _, _ := strings.Cut(w.In("f"), " ignored")
			got = append(got, strings.NewReplacer("f:", "", " warning:", "", " is", "", " are", "").Replace(what))
		}
		require.Equal(t, row.want, got)
	}
}
