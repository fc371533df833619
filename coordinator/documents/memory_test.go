package documents_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/documents"
)

func TestReadersCountEachDocumentOnce(t *testing.T) {
	store, source := documents.NewStore(documents.Capacity), make([]byte, 1<<20)
	open := func(id int, d *documents.Document) error {
		return store.TryOpen(strconv.Itoa(id), documents.Reader{Result: &documents.Result{Hits: []documents.Hit{{Document: d}}}}, time.Hour)
	}

	shared := &documents.Document{Source: source}
	for id := range 300 {
		require.NoError(t, open(id, shared))
	}

	store.CloseAll(true)
	for id := range 191 {
		require.NoError(t, open(id, &documents.Document{Source: source}))
	}
	require.Equal(t, documents.Full, cluster.KindOf(open(191, shared)))

	store.Close("0")
	require.NoError(t, open(191, shared))
}

func TestMappingsHaveALimit(t *testing.T) {
	store := documents.NewStore(documents.Capacity)
	definition := map[string]any{"_meta": strings.Repeat("x", 1<<20)}
	var indices []*cluster.Index
	for i := range 64 {
		indices = append(indices, &cluster.Index{UUID: strconv.Itoa(i)})
	}

	require.Equal(t, documents.Full, cluster.KindOf(store.PutMapping(indices, definition)))
	require.NoError(t, store.PutMapping(indices[1:], definition))

	store.Drop(indices[1])
	require.NoError(t, store.PutMapping(indices[:1], definition))
}
