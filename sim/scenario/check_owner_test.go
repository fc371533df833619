package scenario_test

import (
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
