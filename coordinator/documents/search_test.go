package documents_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/coordinator/documents"
)

// viewOf returns an index with the given fields and documents.
func viewOf(t require.TestingT, name, fields string, sources []string) documents.View {
	store, x := documents.NewStore(documents.Capacity), films(`{"properties": {`+fields+`}}`)
	x.Name = name
	for i, source := range sources {
		_, err := store.Write(x, documents.Write{Action: "index", ID: fmt.Sprint(i), Source: []byte(source)})
		require.NoError(t, err)
	}
	return store.View(x)
}

func found(t require.TestingT, s documents.Search, views ...documents.View) *documents.Result {
	require.NoError(t, s.Check())
	r, failed := s.Run(views)
	require.Empty(t, failed)
	return r
}

func TestFirstHitsAreThoseOfASortOfAllHits(t *testing.T) {
	const fields = `"n": {"type": "long"}, "text": {"type": "text"}`
	sources := rapid.SliceOfN(rapid.StringMatching(`\{("n": [0-4], )?"text": "[ab]( [ab]){0,3}"\}`), 1, 15)
	rapid.Check(t, func(t *rapid.T) {
		views := []documents.View{viewOf(t, "b", fields, sources.Draw(t, "b")), viewOf(t, "a", fields, sources.Draw(t, "a"))}
		s := documents.Search{TrackScores: rapid.Bool().Draw(t, "track scores")}
		s.Query = decode("%s", rapid.SampledFrom([]string{`{"match_all": {}}`, `{"term": {"text": "a"}}`}).Draw(t, "query"))
		if sort := rapid.SampledFrom([]string{"", `"n"`, `{"n": "desc"}`, `"_score"`, `{"_doc": "desc"}`}).Draw(t, "sort"); sort != "" {
			s.Sort = decode("[%s]", sort)
			if sort != `"_score"` { // That is the default order, which takes no search_after.
				s.After = rapid.SampledFrom([][]any{nil, {decode("2")}}).Draw(t, "after")
			}
		}
		all := found(t, s, views...)

		s.MaxHits = rapid.IntRange(1, 6).Draw(t, "max hits")
		require.Equal(t, all.Page(0, s.MaxHits), found(t, s, views...))
		for _, h := range all.Hits {
			if all.MaxScore != nil {
				require.GreaterOrEqual(t, *all.MaxScore, h.Score)
			}
		}
	})
}

// The naive query has a range clause for each value.
func TestTermsMatchWhatOneOfTheirValuesMatches(t *testing.T) {
	const large = `900719925474099[1-5]` // Above 2^53, neighboring integers equal the same floating-point number.
	types := []struct{ name, stored, asked string }{
		{"keyword", `"[ab]{1,2}"`, `"[ab]{1,2}"`},
		{"long", `[0-4]|` + large, `([0-4]|` + large + `)(\.[05])?`},
		{"float", `[0-4](\.1)?`, `[0-4](\.1)?`},
		{"date", `"2026-0[12]-0[1-3]T0[01]:00:00Z"`, `"2026-0[12]-0[1-3](T0[01]:00:00Z|\|\|/M)?"`},
	}
	rapid.Check(t, func(t *rapid.T) {
		typ := rapid.SampledFrom(types).Draw(t, "type")
		sources := rapid.SliceOfN(rapid.StringMatching(`\{"f": (`+typ.stored+`)\}`), 5, 20).Draw(t, "documents")
		view := viewOf(t, "x", fmt.Sprintf(`"f": {"type": %q}`, typ.name), sources)
		values := rapid.SliceOfN(rapid.StringMatching(typ.asked), 1, 6).Draw(t, "values")
		var ranges []string
		for _, v := range values {
			ranges = append(ranges, fmt.Sprintf(`{"range": {"f": {"gte": %s, "lte": %[1]s}}}`, v))
		}

		want := documents.Search{PostFilter: decode(`{"bool": {"should": [%s]}}`, strings.Join(ranges, ","))}
		got := documents.Search{PostFilter: decode(`{"terms": {"f": [%s]}}`, strings.Join(values, ","))}
		require.Equal(t, found(t, want, view), found(t, got, view))
	})
}

// BenchmarkManyDocuments searches 40,000 documents. For _count, package rest asks for one hit.
func BenchmarkManyDocuments(b *testing.B) {
	var sources, values []string
	for i := range 40_000 {
		sources = append(sources, fmt.Sprintf(`{"time": %d, "bytes": %d}`, i, i*7919%10_000))
		values = append(values, fmt.Sprint(i))
	}
	view := viewOf(b, "x", `"time": {"type": "long"}, "bytes": {"type": "long"}`, sources)
	terms := decode(`{"terms": {"bytes": [%s]}}`, strings.Join(values[:500], ","))
	for _, c := range []struct {
		name    string
		search  documents.Search
		matches int
	}{
		{"match_all", documents.Search{MaxHits: 10}, 40_000},
		{"count", documents.Search{MaxHits: 1}, 40_000},
		{"newest", documents.Search{MaxHits: 10, Sort: decode(`[{"time": "desc"}]`)}, 40_000},
		{"terms", documents.Search{MaxHits: 10, Query: terms}, 2000},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				r := found(b, c.search, view)
				require.Equal(b, c.matches, r.Total)
				require.Len(b, r.Hits, c.search.MaxHits)
			}
		})
	}
}
