package english_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/internal/english"
)

func TestPluralsListsAndNumbers(t *testing.T) {
	nodes := []string{"m1", "m2", "m3"}
	for _, row := range []struct{ got, want string }{
		{english.Count(0, "run"), "0 runs"},
		{english.Count(1, "search"), "1 search"},
		{english.Count(2000, "search"), "2000 searches"},
		{english.CountWithCommas(1, "schedule"), "1 schedule"},
		{english.CountWithCommas(5119, "schedule"), "5,119 schedules"},
		{english.CountWithArticle(1, "known bug"), "a known bug"},
		{english.CountWithArticle(2, "known bug"), "2 known bugs"},
		{english.Thousands(999), "999"},
		{english.Thousands(1234567), "1,234,567"},
		{english.Enumerate(nil), ""},
		{english.Enumerate(nodes[:1]), "m1"},
		{english.Enumerate(nodes), "m1, m2 and m3"},
		{english.List(nodes, 3), "m1, m2, m3"},
		{english.List(nodes, 2), "m1, m2 and 1 more"},
	} {
		assert.Equal(t, row.want, row.got)
	}
}
