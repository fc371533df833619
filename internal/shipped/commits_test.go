package shipped_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// git runs git in the source.
func git(t *testing.T, args ...string) (string, error) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", args...).Output()
	return strings.TrimSpace(string(out)), err
}

// wholeHistory reports whether the history is complete: it is not shallow, and has some
// commit of the table. The source may also be a copy without it, or with a new history.
func wholeHistory(t *testing.T, rows []regression) bool {
	t.Helper()
	shallow, err := git(t, "rev-parse", "--is-shallow-repository")
	return err == nil && shallow == "false" && slices.ContainsFunc(rows, func(r regression) bool {
		_, err := git(t, "cat-file", "-e", r.seen+"^{commit}")
		return err == nil
	})
}

// misdated returns what is wrong with the commits of a row, or "". before reports whether
// one commit is an ancestor of another.
func misdated(r *regression, before func(a, b string) bool) string {
	switch own := r.switchFix() == ""; {
	case !before(r.seen, "HEAD"):
		return r.seen + " is not in the history"
	case own && !before(r.fix, "HEAD"):
		return r.fix + " is not in the history"
	case own && (r.seen == r.fix || !before(r.seen, r.fix)):
		return "last seen at " + r.seen + ", which is not before the fix " + r.fix
	}
	return ""
}

// The commits of the table are in the history, and a bug was last seen before its fix.
func TestTheCommitsOfTheTableAreInOrder(t *testing.T) {
	readme, does := corpus(t)
	rows, faults := regressions(readme, does)
	require.Empty(t, faults)
	if !wholeHistory(t, rows) {
		t.Log("without the complete history, the commits of the table cannot be checked")
		return
	}
	before := func(a, b string) bool {
		_, err := git(t, "merge-base", "--is-ancestor", a, b)
		return err == nil
	}
	for i := range rows {
		require.Empty(t, misdated(&rows[i], before), rows[i].file)
	}
}

func TestCommitsInAnotherOrderAreNoticed(t *testing.T) {
	order := []string{"aaaaaaa", "bbbbbbb", "HEAD"}
	index := map[string]int{}
	for i, c := range order {
		index[c] = i + 1
	}
	before := func(a, b string) bool { return index[a] > 0 && index[a] <= index[b] }
	for _, row := range []struct {
		regression
		want string
	}{
		{regression{fix: "bbbbbbb", seen: "aaaaaaa"}, ""},
		{regression{fix: "`acquire=exact`", seen: "bbbbbbb"}, ""},
		{regression{fix: "aaaaaaa", seen: "bbbbbbb"}, "last seen at bbbbbbb, which is not before the fix aaaaaaa"},
		{regression{fix: "aaaaaaa", seen: "aaaaaaa"}, "last seen at aaaaaaa, which is not before the fix aaaaaaa"},
		{regression{fix: "ccccccc", seen: "aaaaaaa"}, "ccccccc is not in the history"},
		{regression{fix: "`acquire=exact`", seen: "ccccccc"}, "ccccccc is not in the history"},
	} {
		require.Equal(t, row.want, misdated(&row.regression, before))
	}
}
