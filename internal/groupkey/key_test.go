package groupkey

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
)

func TestKeyIdentifiesOneGroup(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name, nth := rapid.StringMatching(`[g#012]{1,6}`).Draw(t, "name"), rapid.IntRange(1, 12).Draw(t, "nth")
		gotName, gotNth := Parse(Of(name, nth))
		require.Equal(t, name, gotName)
		require.Equal(t, nth, gotNth)
	})
}
