package size_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Three users have two searches in flight each. Under "submitted", they share the bucket "Lee".
func TestUsersThatAProfileMergesAreCountedTogether(t *testing.T) {
	var log strings.Builder
	log.WriteString("time,user,index,duration\n")
	for second := 0; second < 60; second += 2 {
		for i, name := range []string{"Ann", "Bo", "Cy", "Ann", "Bo", "Cy"} {
			fmt.Fprintf(&log, "2026-03-04T00:00:%02d.%03dZ,\"Lee, %s\",logs,900ms\n", second, 50*i, name)
		}
	}
	for profile, want := range map[string]string{"submitted": "6", "reviewed": "2", "3.10": "2"} {
		path := writeFile(t, `profile: "`+profile+`"
cluster: {managers: 1, data: 1, coordinators: 1}
groups: {g: {node_limit: 2, attribute: username}}
load: {all: {trace: day.csv, group: g}}`)
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "day.csv"), []byte(log.String()), 0o666))
		sizing := answer(t, path, goal("g.throttled < 2%")).Sizing
		require.Equal(t, want, best(sizing), profile)
		text := fmt.Sprint(*sizing)
		require.NotContains(t, text, "would separate them", profile)
		require.Equal(t, profile == "submitted", strings.Contains(text, `charges them all as "Lee"`), text)
	}
}

// The comma charges "odd" to the role admin, whose bucket then has seven searches in flight.
func TestRoleThatACommaLendsIsSized(t *testing.T) {
	path := writeFile(t, `profile: submitted
cluster: {managers: 1, data: 1, coordinators: 1}
users: {root: [admin]}
groups: {g: {node_limit: 2, attribute: role}}
load:
  odd: {user: "x,role|admin", group: g, burst: 5, takes: 1s}
  real: {user: root, group: g, burst: 2, takes: 1s, from: 500ms}`)
	require.Equal(t, "5", best(answer(t, path, goal("odd.throttled < 2%")).Sizing))
	require.Equal(t, "7", best(answer(t, path, goal("g.throttled < 2%")).Sizing))
}
