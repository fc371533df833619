package searchname_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/coordinator"
	_ "github.com/wlmsim/wlmsim/internal/testenv" // makes -short the default
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// These generate what validation allows. The small alphabet makes names such as "a-1-0" common.
var (
	loadNames = rapid.StringMatching(`[a_][a01_]{0,2}(-[a01_]{1,2}){0,2}`)
	aliases   = rapid.StringMatching(`[a-z][a-z0-9_]{0,3}`)
)

func TestNamesAreCutAsTheyWereBuilt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		load, attempt := loadNames.Draw(t, "load"), rapid.IntRange(1, 12).Draw(t, "attempt")
		request := searchname.Attempt(load, rapid.Uint64().Draw(t, "number"), attempt)

		outermost := request
		switch rapid.SampledFrom([]string{"plain", "item", "repetition"}).Draw(t, "form") {
		case "item":
			outermost = searchname.Item(request, rapid.IntRange(0, 12).Draw(t, "item"))
		case "repetition":
			outermost = searchname.Repetition(request, rapid.IntRange(2, 12).Draw(t, "repetition"))
		}
		stem, isNumbered := searchname.CutNumber(outermost, searchname.ItemMark)
		require.Equal(t, []any{request, outermost != request}, []any{stem, isNumbered})
		found, ok := searchname.Load(outermost)
		require.Equal(t, []any{load, true}, []any{found, ok})
		require.Empty(t, searchname.Parent(outermost))
		require.False(t, searchname.IsNested(outermost))

		// sender is the last search on the local cluster, once a remote one has been added.
		name, sender := outermost, ""
		for _, isNested := range rapid.SliceOfN(rapid.Bool(), 0, 4).Draw(t, "nested") {
			parent := name
			if isNested {
				name = coordinator.NestedName(parent, rapid.IntRange(0, 12).Draw(t, "lookup"))
			} else {
				alias := aliases.Draw(t, "alias")
				require.False(t, sender == "" && searchname.WasSentTo(parent, alias))
				name = searchname.Remote(parent, alias)
				require.True(t, searchname.WasSentTo(name, alias))
				if sender == "" {
					sender = parent
				}
			}
			require.Equal(t, parent, searchname.Parent(name))
			require.Equal(t, isNested, searchname.IsNested(name))
		}

		require.Equal(t, request, searchname.Request(name))
		require.Equal(t, outermost, searchname.Outermost(name))
		found, retry, ok := searchname.CutLoad(name)
		require.Equal(t, []any{load, attempt > 1, true}, []any{found, retry, ok})
		require.Equal(t, sender != "", searchname.IsRemote(name))
		if before, after, remote := searchname.CutRemote(name); remote {
			require.Equal(t, sender, before)
			require.Equal(t, name, searchname.Remote(before, after))
		}
	})
}

// Histories store these names, and data nodes derive service times from them, so their spelling must not change.
func TestNamesAreSpelledAsDocumented(t *testing.T) {
	item := searchname.Item(searchname.Attempt("web", 17, 2), 2)
	require.Equal(t, "web-17.2#3/1@far", searchname.Remote(coordinator.NestedName(item, 0), "far"))
	require.Equal(t, "web-17#2", searchname.Repetition(searchname.Attempt("web", 17, 1), 2))
}

func TestLoadIsStricterThanCutLoad(t *testing.T) {
	for _, row := range []struct{ name, load, cut string }{
		{"web-2-17.3#1", "web-2", "web-2"},
		{"web-slow", "", "web"},
		{"web-17/1", "", "web"},
		{"web-17@far", "", "web"},
		{"web17", "", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			load, ok := searchname.Load(row.name)
			require.Equal(t, []any{row.load, row.load != ""}, []any{load, ok})
			load, _, ok = searchname.CutLoad(row.name)
			require.Equal(t, []any{row.cut, row.cut != ""}, []any{load, ok})
		})
	}
}
