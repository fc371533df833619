package documents_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
)

// What single queries find is compared with a real node, in sim/internal/opensearch/responses.

func films(mapping string) *cluster.Index {
	return &cluster.Index{Name: "films", UUID: "u", ShardNodes: []string{"d1", "d2"}, Mapping: mapping}
}

func decode(format string, args ...any) any {
	return documents.Decode(fmt.Appendf(nil, format, args...))
}

func TestAFullStoreRefusesUntilThereIsRoom(t *testing.T) {
	store, x := documents.NewStore(1500), films("{}")
	write := func(action, id string) error {
		_, err := store.Write(x, documents.Write{Action: action, ID: id, Source: fmt.Appendf(nil, `{%q: %q}`, id, strings.Repeat("x", 600))})
		return err
	}

	require.NoError(t, write("index", "one"))
	require.NoError(t, write("index", "one"), "it takes the place of its former version")

	require.Equal(t, documents.Full, cluster.KindOf(write("index", "two")))
	require.NotContains(t, string(store.Mapping(x)), "two")

	require.NoError(t, write("delete", "one"))
	require.NoError(t, write("index", "two"))

	store.Drop(x)
	require.NoError(t, write("index", "three"))
}

// Every view, also an old one, has the documents that a map had at its time.
func TestViewsFollowAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		store, x, model := documents.NewStore(documents.Capacity), films(`{"properties": {"n": {"type": "long"}}}`), map[string]int{}
		least := rapid.IntRange(0, 9).Draw(t, "least")

		var views []documents.View
		var wanted [][]string
		for range rapid.IntRange(1, 20).Draw(t, "writes") {
			action := rapid.SampledFrom([]string{"index", "create", "update", "delete"}).Draw(t, "action")
			id, n := rapid.StringMatching("[a-e]").Draw(t, "id"), rapid.IntRange(0, 9).Draw(t, "n")
			_, err := store.Write(x, documents.Write{Action: action, ID: id, Source: fmt.Appendf(nil, `{"n": %d}`, n)})
			_, exists := model[id]
			require.Equal(t, action == "create" && exists || action == "update" && !exists, err != nil)

			if action == "delete" {
				delete(model, id)
			} else if err == nil {
				model[id] = n
			}
			var want []string
			for id, n := range model {
				if n >= least {
					want = append(want, fmt.Sprint([]any{n, id}))
				}
			}
			slices.Sort(want)
			views, wanted = append(views, store.View(x)), append(wanted, want)
		}

		for i := range views {
			s := documents.Search{Query: decode(`{"range": {"n": {"gte": %d}}}`, least), Sort: decode(`["n", "_id"]`)}
			require.NoError(t, s.Check())
			found, failed := s.Run(views[i : i+1])
			require.Empty(t, failed)

			var got []string
			for _, h := range found.Hits {
				got = append(got, fmt.Sprint(h.Sort))
			}
			require.Equal(t, wanted[i], got)
		}
	})
}

// Nothing panics, and a document that is refused leaves no trace.
func FuzzDocumentsAndSearches(f *testing.F) {
	f.Add(`{"properties":{"a":{"type":"date","format":"yyyy-MM-dd||epoch_second","copy_to":"b"},"b":{"type":"text"}}}`, `{"a":"2020-01-01","c.d":[1.5,null]}`,
		`{"query":{"range":{"a":{"lt":"now-1M/w","time_zone":"+01:00"}}},"sort":[{"c.d":{"missing":1}}],"after":[1],"source":"c.*"}`)
	f.Add(`{"dynamic":true}`, `{"a":"x y","b":true,"c":"2020-01-01T10:00:00.5Z"}`,
		`{"query":{"bool":{"must":{"term":{"a":"x"}},"should":[{"terms":{"c":["2020||+y"]}}]}},"sort":"a.keyword","aggs":{"x":{"filter":{"ids":{}},"aggs":{"y":{"terms":{"field":"b"}}}}}}`)

	f.Fuzz(func(t *testing.T, mapping, source, search string) {
		if _, err := documents.CheckMapping(decode("%s", mapping)); err != nil {
			mapping = "{}"
		}
		store, x := documents.NewStore(documents.Capacity), films(mapping)
		before := store.Mapping(x)

		if _, err := store.Write(x, documents.Write{Action: "index", ID: "1", Source: []byte(source)}); err != nil {
			require.Equal(t, before, store.Mapping(x))
			require.Nil(t, store.Get(x, "1", ""))
		}

		body, _ := decode("%s", search).(map[string]any)
		s, views := documents.Search{Query: body["query"], Sort: body["sort"]}, []documents.View{store.View(x)}
		if s.After, _ = body["after"].([]any); s.Check() == nil {
			s.Run(views)
		}
		s.Aggregate(body["aggs"], true, views)

		filter, _ := documents.ParseSourceFilter(body["source"])
		filter.Apply([]byte(source))
	})
}
