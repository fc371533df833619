package throttling_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/page"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// attributeExample says how to send searches that are charged to NAME, which is "busy" or "quiet".
type attributeExample struct {
	keys           string // of a load or a search step
	contextKeys    string // those of keys that a scroll page or a point-in-time search does not inherit
	columns, cells string // of a trace; whatever does not decide the name should be the same in all rows
}

var attributeExamples = map[string]attributeExample{
	"username": {"user: NAME", "user: NAME", "user", "NAME"},
	"role":     {"user: with-NAME", "user: with-NAME", "user,roles", "someone,NAME"},
}

func named(text, name string) string { return strings.ReplaceAll(text, "NAME", name) }

// Under a limit of 1, both loads and trace have 4 of 5 busy searches throttled, but not the quiet one.
const busyThrottled = 4

// These are the titles that a page gives to the buckets of those searches.
const (
	busyBucket  = "busy on m1: 4 attempts throttled"
	quietBucket = "quiet on m1: 0 attempts throttled"
)

func (e attributeExample) loads() string {
	const load = "  NAME: {group: g, via: m1, every: 1s, burst: %d, from: %s, for: 500ms, takes: 100ms, %s}\n"
	return "load:\n" + named(fmt.Sprintf(load, 5, "1s", e.keys), "busy") + named(fmt.Sprintf(load, 1, "1010ms", e.keys), "quiet")
}

// trace has both names in one load, so that a cache which overlooks the attribute confuses them.
func (e attributeExample) trace() string {
	return "time,duration," + e.columns + "\n" +
		strings.Repeat(named("0ms,100ms,"+e.cells+"\n", "busy"), 5) + named("10ms,100ms,"+e.cells+"\n", "quiet")
}

// contextSteps fills a bucket, and then sends two searches for it whose requests name no index.
const contextSteps = `
steps:
  - {at: 0s, search: scroll, group: g, via: m1, scroll: 1m, %[1]s}
  - {at: 0s, open_pit: point, index: busy, via: m1, keep_alive: 1m}
  - {at: 1s, search: holder, group: g, via: m1, takes: 1s, %[1]s}
  - {at: 1100ms, search: page, page_of: scroll, group: g, via: m1, expect: 429, %[2]s}
  - {at: 1200ms, search: inPoint, pit: point, group: g, via: m1, expect: 429, %[2]s}
`

func TestEachAttributeWorksEverywhere(t *testing.T) {
	for _, attribute := range throttleby.All() {
		example, ok := attributeExamples[attribute.Key]
		require.True(t, ok, "add an example of %s to attributeExamples", attribute.Key)
		t.Run(attribute.Key, func(t *testing.T) { testAttribute(t, attribute, example) })
	}
}

func testAttribute(t *testing.T, attribute throttleby.Attribute, example attributeExample) {
	by, member := "by: "+attribute.Key, fmt.Sprintf(`"by":%q`, attribute.Key)
	ofLoads, ofTrace := write(t, "node_limit: 1, "+by, example.loads(), ""), write(t, "node_limit: 1, "+by, replay, example.trace())
	r, replayed := ofLoads.run(t), ofTrace.run(t)
	const node = "see throttleby.NewPrincipal, and how the name reaches wlm.Throttle.Admit"
	require.Equal(t, busyThrottled, r.Loads["busy"].Refused, node)
	require.Zero(t, r.Loads["quiet"].Refused, node)

	t.Run("API", func(t *testing.T) {
		withAPI(t, func(a api) {
			a.create(`"node_limit":1`)
			assert.Equal(t, http.StatusOK, a.update(member), "see cluster.DimensionKey.CheckDimension")
			assert.Contains(t, a.read(), member)
		})
	})
	t.Run("search steps", func(t *testing.T) {
		const step = "  - {at: %s, search: %s, group: g, via: m1, takes: 1s, expect: %d, %s}\n"
		steps := "steps:\n  - {at: 0s, put_group: g, " + by + "}\n" +
			fmt.Sprintf(step, "1s", "first", 200, named(example.keys, "busy")) +
			fmt.Sprintf(step, "1100ms", "second", 429, named(example.keys, "busy")) +
			fmt.Sprintf(step, "1200ms", "other", 200, named(example.keys, "quiet"))
		f := write(t, "node_limit: 1", steps, "")
		assert.Empty(t, f.Warnings(), "see sim/scenario/warn_principals.go")
		for _, c := range f.run(t).Checks {
			assert.NotEqual(t, check.Failed, c.Verdict, "see sim/internal/player/request.go and write_group.go: %s", c.Message)
		}
	})
	t.Run("trace", func(t *testing.T) {
		assert.Equal(t, busyThrottled, replayed.Searches.Refused, "see sim/internal/player/load/trace.go and load.Planned.Principal")
	})
	t.Run("checks", func(t *testing.T) { assertChecked(t, r) })
	t.Run("warnings", func(t *testing.T) {
		assert.Empty(t, ofLoads.Warnings(), "see scenario.File.Senders and sim/scenario/warn_principals.go")
		assert.Empty(t, ofTrace.Warnings(), "see sim/scenario/warn_principals.go")
		assert.Empty(t, r.Warnings, "see sim/internal/player/observer")
	})
	t.Run("owner", func(t *testing.T) {
		steps := "steps:\n  - {at: 0s, search: s, group: g, via: m1, " + named(example.keys, "busy") + "}\n" +
			"  - {at: 1s, pause: owner of g for busy, for: 100ms}\n"
		f := write(t, "shared_limit: 1, "+by, steps, "")
		assert.Empty(t, f.Warnings(), "see sim/scenario/warn_owners.go")
		f.assertFaultHitsTheGrantingNode(t)
	})
	t.Run("scroll and point in time", func(t *testing.T) {
		steps := named(fmt.Sprintf(contextSteps, example.keys, example.contextKeys), "busy")
		for _, c := range write(t, "node_limit: 1, "+by, steps, "").run(t).Checks {
			assert.NotEqual(t, check.Failed, c.Verdict, "see search.admit in coordinator/search.go: %s", c.Message)
		}
	})
	t.Run("nested search", func(t *testing.T) {
		// Under this profile, a terms lookup needs a permit of its own.
		steps := "profile: submitted\nsteps: [{at: 1s, search: outer, group: g, via: m1, lookups: [quiet], "
		assertChecked(t, write(t, "node_limit: 2, "+by, steps+named(example.keys, "busy")+"}]", "").run(t))
	})
	t.Run("explanation", func(t *testing.T) {
		require.NotEmpty(t, r.Timeline.Explanations, "see sim/internal/player/observer/holders")
		assert.Contains(t, r.Timeline.Explanations[0].Description, attribute.Noun[1:]+` "busy" reached the limit of group "g" on m1`,
			"see Observer.TrackHolders and Principals.of")
	})
	t.Run("page", func(t *testing.T) {
		assert.Equal(t, []string{busyBucket, quietBucket}, bucketsOnPage(t, replayed),
			"see Principals.Hash, history.PrincipalKey, and principalOf and principal.under in sim/internal/report/page/timeline")
	})
	t.Run("multi-search", func(t *testing.T) {
		// Unlike the single searches of a load, these get their principal from an HTTP request.
		load := "load: {multi: {group: g, via: m1, every: 1s, for: 500ms, takes: 100ms, searches: 5, max_concurrent: 5, "
		f := write(t, "node_limit: 1, "+by, load+named(example.keys, "busy")+"}}", "")
		multi := f.run(t)
		assert.Equal(t, busyThrottled, multi.Searches.Refused, "see coordinator/rest/msearch.go")
		assert.Equal(t, []string{busyBucket}, bucketsOnPage(t, multi), "see sim/internal/world/record_http.go")
		f.assertSameInFastModel(t, multi)
	})
	t.Run("fast model", func(t *testing.T) {
		ofLoads.assertSameInFastModel(t, r)
		ofTrace.assertSameInFastModel(t, replayed)
	})
	t.Run("size", func(t *testing.T) { ofTrace.assertSameInSize(t, replayed, member) })
	t.Run("import", ofLoads.assertImported)
}

// assertFaultHitsTheGrantingNode compares the target of the file's second step with the node that has granted
// the first shared permit. Each seed gives the group another ID, and so its buckets other owners.
func (f file) assertFaultHitsTheGrantingNode(t *testing.T) {
	t.Helper()
	for seed := range uint64(8) {
		r, err := world.Run(f.File, world.Options{Seed: &seed, Keep: 10_000})
		require.NoError(t, err)
		events := r.History.Events()
		grant := slices.IndexFunc(events, func(e history.Event) bool { return e.Kind == string(probe.SharedGrant) })
		require.NotEqual(t, -1, grant, "no shared permit was granted")
		assert.Contains(t, r.StepRows[1].Results[0], "targeted "+events[grant].Node, "see sim/internal/world/bucket_owner.go")
	}
}

// bucketsOnPage writes the page of a run, and returns the titles of its charts of buckets.
func bucketsOnPage(t *testing.T, r *result.Result) (titles []string) {
	t.Helper()
	var events, html bytes.Buffer
	require.NoError(t, history.Write(&events, history.Header{}, r.History.Events()))
	files := fstest.MapFS{"history": {Data: events.Bytes()}}
	openHistory := func(*result.Result) (fs.File, error) { return files.Open("history") }
	require.NoError(t, page.Write(&html, []*result.Result{r}, openHistory))

	// The page embeds the timeline as JSON, compressed and in base64.
	_, packed, found := strings.Cut(html.String(), `id="history-1">`)
	require.True(t, found, "the page has no timeline")
	packed, _, _ = strings.Cut(packed, "</script>")
	unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed)))
	require.NoError(t, err)
	var timeline struct{ Buckets []struct{ Title string } }
	require.NoError(t, json.NewDecoder(unpacked).Decode(&timeline))

	for _, b := range timeline.Buckets {
		titles = append(titles, b.Title)
	}
	return titles
}
