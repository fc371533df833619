package splitmix_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/splitmix"
)

func TestSourceMatchesTheReferenceOutput(t *testing.T) {
	var s splitmix.Source
	require.Equal(t, []uint64{0xe220a8397b1dcdaf, 0x6e789e6aa1b965f4, 0x06c45d188009454f}, []uint64{s.Next(), s.Next(), s.Next()})
}

func TestSubstreamsDiffer(t *testing.T) {
	root := splitmix.Root(1)
	all := []splitmix.Stream{root, splitmix.Root(2), root.At(0), root.At(1), root.Named("a", "bc"), root.Named("ab", "c")}
	slices.Sort(all)
	require.Len(t, slices.Compact(all), 6)
}
