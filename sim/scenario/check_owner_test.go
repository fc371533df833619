package scenario_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestOnlyASharedBucketHasAnOwner(t *testing.T) {
	const groups = "groups: {whole: {shared_limit: 1}, each: {shared_limit: 1, by: username}, local: {node_limit: 1}, later: {}}\n"
	for target, want := range map[string]string{
		"owner of whole":         "",
		"owner of each for ann":  "",
		"owner of later":         "",
		"owner":                  `Write "owner of GROUP"`,
		"owner of hole":          `unknown group "hole"`,
		"owner of local":         "group local has no shared_limit",
		"owner of each":          `write "owner of each for NAME"`,
		"owner of whole for ann": `write "owner of whole"`,
	} {
		steps := "steps: [{at: 0s, put_group: later, shared_limit: 1}, {at: 1s, pause: " + target + "}]"
		_, err := scenario.Parse("owner.yaml", []byte(groups+steps))
		if want == "" {
			require.NoError(t, err, target)
		} else {
			require.ErrorContains(t, err, want, target)
		}
	}
}

func TestARemoteClusterCanBeCalledOwner(t *testing.T) {
	_, err := scenario.Parse("owner.yaml", []byte(`remotes: {owner: {}}
steps: [{at: 1s, link: [owner, rest], loss: 1}, {at: 1s, pause: owner}]`))
	require.NoError(t, err)
}

func TestOwnerOfUnchargedNameWarns(t *testing.T) {
	const (
		byRole = "users: {alice: [analyst, viewer]}\ngroups: {g: {shared_limit: 1, by: role}}\n"
		byUser = "groups: {g: {shared_limit: 1, by: username}, other: {}}\n"
		alice  = "load: {a: {burst: 1, group: g, user: alice}}\n"
		carol  = "load: {a: {burst: 1, group: g, user: 'carol '}}\n"
		pool   = "load: {a: {burst: 9, group: g, users: 3}}\n"
	)
	for _, test := range []struct{ name, file, steps, want string }{
		{"charged role", byRole + alice, "pause: owner of g for analyst", ""},
		{"user for a role", byRole + alice, "pause: owner of g for alice", `charged to "alice", only to "analyst"`},
		{"other role", byRole + alice, "crash: owner of g for viewer", `charged to "viewer", only to "analyst"`},
		{"typo", byUser + alice, "leave: owner of g for alcie", `charged to "alcie", only to "alice"`},
		{"side of a link", byUser + alice, "link: [owner of g for bob, rest], loss: 1", `charged to "bob"`},
		{"list in a link", byUser + alice, "link: [[owner of g for bob], rest], loss: 1", `charged to "bob"`},
		{"delay", byUser + alice, "delay: shards, by: 1s, node: owner of g for bob", `charged to "bob"`},
		{"fail", byUser + alice, "fail: disk, node: owner of g for bob", `charged to "bob"`},
		{"intended", byUser + alice, "pause: owner of g for bob, allow_no_effect: true", ""},
		{"name as sent", byUser + carol, "pause: 'owner of g for carol '", ""},
		{"name as charged", byUser + carol, "pause: owner of g for carol", ""},
		{"in a pool", byUser + pool, "pause: owner of g for user-3", ""},
		{"beyond a pool", byUser + pool, "pause: owner of g for user-4", `only to "user-1", "user-2"`},
		{"search of a step", byUser + alice, "pause: owner of g for bob}, {at: 2s, search: s, group: g, user: bob", ""},
		{"search of another group", byUser + alice, "pause: owner of g for bob}, {at: 2s, search: s, group: other, user: bob", `charged to "bob"`},
		{"tagged by a rule", byUser + "rules: {r: {group: g, indices: [logs]}}\ncluster: {indices: {logs: {}}}\nload: {a: {burst: 1, user: bob, index: logs}}\n", "pause: owner of g for bob", ""},
		{"attribute changes", byRole + alice, "put_group: g, by: username}, {at: 2s, pause: owner of g for alice", ""},
		{"only external clients", byUser, "pause: owner of g for bob", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			f, err := scenario.Parse("owner.yaml", []byte(test.file+"steps: [{at: 1s, "+test.steps+"}]"))
			require.NoError(t, err)
			warnings := f.StaticWarnings()
			if test.want == "" {
				require.Empty(t, warnings)
				return
			}
			require.Len(t, warnings, 1)
			require.Contains(t, warnings[0].Message, test.want)
		})
	}
}

// The search names no index, but the rule tags it by that of its point in time.
func TestSearchOfAPointInTimeChargesItsUser(t *testing.T) {
	f, err := scenario.Parse("owner.yaml", []byte(`cluster: {indices: {logs: {}}}
groups: {g: {shared_limit: 1, by: username}}
rules: {r: {group: g, indices: [logs]}}
steps:
  - {at: 0s, search: a, user: ann, index: logs}
  - {at: 0s, open_pit: p, index: logs, keep_alive: 1m}
  - {at: 1s, search: b, user: bob, pit: p}
  - {at: 1s, pause: owner of g for bob}`))
	require.NoError(t, err)
	require.Empty(t, f.StaticWarnings())
}

func TestTraceChargesItsUsers(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "day.csv"), []byte("time,user\n0,ann\n1,bob\n"), 0o666))
	for name, want := range map[string]int{"bob": 0, "eve": 1} {
		path := filepath.Join(dir, name+".yaml")
		require.NoError(t, os.WriteFile(path, []byte(`groups: {g: {shared_limit: 1, by: username}}
load: {replay: {trace: day.csv, group: g}}
steps: [{at: 0s, pause: owner of g for `+name+`}]`), 0o666))
		f, err := scenario.Read(path)
		require.NoError(t, err)
		require.Len(t, f.StaticWarnings(), want, name)
	}
}
