package throttling_test

import (
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// keyExample is a value of a key that changes how many searches of keyTrace are throttled.
type keyExample struct {
	// value is a number that reports have no other reason to show.
	value int
	// beside is another limit of the group, whose value is 1. The group must be valid with that alone, and
	// have a node_limit with both.
	beside string
}

var keyExamples = map[string]keyExample{
	"node_limit":   {17, "shared_limit"},
	"shared_limit": {17, "node_limit"},
}

// keyTrace has 60 searches that start 20 ms apart and take 805 ms, so that about 40 are in flight. None
// ends near the start of another, where an engine's order of simultaneous events would decide. Later, one
// search misses the end of another by 10 ms, which gives an effect to a key that makes searches wait.
func keyTrace() string {
	trace := "time,duration\n"
	for i := range 60 {
		trace += fmt.Sprintf("%dms,805ms\n", 20*i)
	}
	return trace + "3000ms,50ms\n3040ms,50ms\n"
}

// keySteps has steps that fill the group's buckets for a second. Then the client of one more search leaves
// after 4 ms.
const keySteps = `
steps:
  - {at: 1s, search: many, group: g, via: m1, takes: 1s, every: 5ms, times: 60}
  - {at: 1500ms, search: left, group: g, via: m1, takes: 1s}
  - {at: 1504ms, end: left, allow_no_effect: true}
`

// The keys come from the struct, and not from package throttlekey, so that one without a row is tested too.
func TestEachKeyWorksEverywhere(t *testing.T) {
	var all []string
	for field := range reflect.TypeFor[cluster.Throttling]().Fields() {
		if field.Type == reflect.TypeFor[cluster.Attribute]() {
			continue
		}
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		example, ok := keyExamples[key]
		require.True(t, ok, "add an example of %s to keyExamples", key)
		all = append(all, fmt.Sprintf("%s: %d", key, example.value))
		t.Run(key, func(t *testing.T) { testKey(t, key, example) })
	}
	t.Run("together", func(t *testing.T) {
		f := write(t, strings.Join(all, ", "), replay, keyTrace())
		r := f.run(t)
		assertChecked(t, r)
		f.assertSameInFastModel(t, r)
	})
}

func testKey(t *testing.T, key string, example keyExample) {
	setting, member := fmt.Sprintf("%s: %d", key, example.value), fmt.Sprintf("%q:%d", key, example.value)
	showsValue := fmt.Sprintf(`(^|[ .(])%d\b`, example.value)
	groupWithout := example.beside + ": 1"
	group := groupWithout + ", " + setting
	f := write(t, group, replay, keyTrace())
	with, without := f.run(t), write(t, groupWithout, replay, keyTrace()).run(t)
	require.NotEqual(t, without.Searches.Refused, with.Searches.Refused,
		"the key has no effect: see package wlm, and scenario.Group.Create")
	require.NotZero(t, with.Searches.Refused, "choose an example that throttles some searches")

	t.Run("API", func(t *testing.T) {
		const place = "see cluster/throttling.go, cluster/dimension.go and coordinator/rest/wlm_group.go"
		withAPI(t, func(a api) {
			a.create(fmt.Sprintf("%q:1,%s", example.beside, member))
			assert.Contains(t, a.read(), member, place)
			assert.Equal(t, http.StatusOK, a.update(fmt.Sprintf("%q:2", example.beside)), place)
			assert.Contains(t, a.read(), member, "an update of another key drops it: "+place)
			assert.Equal(t, http.StatusBadRequest, a.update(fmt.Sprintf("%q:-1", key)), place)
			assert.Equal(t, http.StatusOK, a.update(fmt.Sprintf("%q:null", key)), place)
			assert.NotContains(t, a.read(), key, place)
			assert.Equal(t, http.StatusOK, a.update(member), place)
			assert.Contains(t, a.read(), member, place)
		})
	})
	t.Run("put_group", func(t *testing.T) {
		steps := "steps: [{at: 0s, put_group: g, " + setting + "}]\n"
		r := write(t, groupWithout, replay+steps, keyTrace()).run(t)
		assert.Equal(t, with.Searches.Refused, r.Searches.Refused,
			"see scenario.Group.Update and sim/internal/player/write_group.go")
		assert.Contains(t, r.Timeline.Changes[0].Description, fmt.Sprintf("%s=%d", key, example.value),
			"see changeText in sim/internal/player/observer/changes.go")
	})
	t.Run("checks", func(t *testing.T) { assertChecked(t, with) })
	t.Run("warnings", func(t *testing.T) {
		assert.Empty(t, f.Warnings(), "see sim/scenario")
		assert.Empty(t, with.Warnings, "see sim/internal/player/observer")
	})
	t.Run("without a limit", func(t *testing.T) {
		// A key that cannot stand alone may be an error, but must not vanish.
		const see = "see hasRequiredLimit in sim/scenario/check_cluster.go"
		alone, err := scenario.Parse("alone.yaml", []byte("groups: {g: {"+setting+"}}"))
		if err != nil {
			assert.ErrorContains(t, err, key+" requires node_limit", see)
			return
		}
		assert.NotNil(t, alone.Groups[0].Create().Throttling, see)
	})
	t.Run("table of loads", func(t *testing.T) {
		assert.Regexp(t, showsValue, with.LoadDetails[0].Met[0].Description,
			"see probe.Values, which reportStep in coordinator/search.go fills, and Observer.SawStep")
	})
	t.Run("explanation", func(t *testing.T) {
		require.NotEmpty(t, with.Timeline.Explanations, "see sim/internal/player/observer/holders")
		assert.Regexp(t, showsValue, with.Timeline.Explanations[0].Description, "see sim/internal/player/observer/holders")
	})
	t.Run("fast model", func(t *testing.T) { f.assertSameInFastModel(t, with) })
	t.Run("size", func(t *testing.T) { f.assertSameInSize(t, with, member) })
	t.Run("size varies it", func(t *testing.T) {
		q, err := size.Read(f.path, size.Options{Set: []string{"groups.g." + key + "=20,3,12"}, Runs: 1, Seed: 1})
		require.NoError(t, err)
		r, err := q.Answer(t.Context(), 1, nil)
		require.NoError(t, err)
		var values []string
		for _, line := range r.Sizing.Lines[:3] {
			values = append(values, line.Values[0])
		}
		assert.Equal(t, []string{"3", "12", "20"}, values, "size does not take it for a limit: see sim/internal/sizing/size/axis.go")
	})
	t.Run("import", f.assertImported)

	ofSteps := write(t, group, keySteps, "").run(t)
	t.Run("step rows", func(t *testing.T) {
		assert.Regexp(t, showsValue, strings.Join(ofSteps.StepRows[0].Results, "; "), "see sim/internal/player/observer/steplog")
	})
	t.Run("disconnect", func(t *testing.T) {
		events := slices.DeleteFunc(ofSteps.History.Events(), func(e history.Event) bool { return e.Search != "left" })
		require.NotEmpty(t, events)
		assert.Less(t, events[len(events)-1].At-events[0].At, 10*time.Millisecond,
			"a search goes on waiting after its client has left: see search.admit in coordinator/search.go")
	})
}

// A step without a phrase is missing from the schedules that explore prints, and from the pages.
func TestEachStepOfTheThrottleHasWords(t *testing.T) {
	details := []probe.Step{probe.SharedGrant, probe.SharedReturn, probe.MapRead}
	described := map[probe.Step]bool{}
	for kindAndDetail := range history.Phrases() {
		kind, _, _ := strings.Cut(kindAndDetail, " ")
		described[probe.Step(kind)] = true
	}
	for _, step := range probe.Steps() {
		if strings.HasPrefix(string(step), "wlm.") && !slices.Contains(details, step) {
			assert.True(t, described[step], "add a phrase for %s to sim/history/words.go, or list it as a detail", step)
		}
	}
}
