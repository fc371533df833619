package minheap_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

func TestHeapAgreesWithASortedList(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var heap minheap.Heap[int]
	var list []minheap.Item[int]
	for i := 0; i < 1000 || len(list) > 0; i++ {
		if len(list) > 0 && (i >= 1000 || random.IntN(3) == 0) {
			require.Equal(t, list[0], heap.Pop())
			list = list[1:]
			continue
		}
		item := minheap.Item[int]{At: time.Duration(random.IntN(20)), Seq: random.Uint64(), Value: i}
		heap.Push(item.At, item.Seq, item.Value)
		list = append(list, item)
		slices.SortFunc(list, func(a, b minheap.Item[int]) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Seq, b.Seq)) })
	}
	require.Empty(t, heap)
}
