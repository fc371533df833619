package replaycmd_test

import (
	"os"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Stored results are matched by these texts, which are those that 0.6.0 writes for a finished run.
func TestCommandsKeepTheirSpelling(t *testing.T) {
	bounded := replaycmd.Schedules{Max: 5, Preemptions: new(-1), Anywhere: new(0)}
	for want, c := range map[string]replaycmd.Command{
		"wlmsim run a.yaml --seed 0 --profile 3.10": {Path: "a.yaml", Seed: new(uint64(0))},
		"wlmsim run a.yaml --seed 7 --profile 3.10 --set cluster.data=2 --twice": {
			Path: "a.yaml", Seed: new(uint64(7)), Set: []string{"cluster.data=2"}, Twice: true,
		},
		"wlmsim explore 'my race.yaml' --profile 3.10 --schedules 5 --preemptions all --preemptions-anywhere 0": {
			Path: "my race.yaml", Flags: bounded.Flags(),
		},
	} {
		c.Profile = "3.10"
		require.Equal(t, want, c.String())
	}
}

func TestFlagInsideAQuotedValueIsNoOption(t *testing.T) {
	c := replaycmd.Command{Path: "a --live.yaml", Profile: "3.10", Seed: new(uint64(0)), Set: []string{"about=it's --twice"}}
	r := &result.Result{File: c.Path, Repeat: c.String()}
	require.Equal(t, []string{"--set " + result.Quoted(c.Set[0])}, replaycmd.Options(r))
}

// JUnit names are made from the options, and CI services track a test by its name.
func TestOptionsAreSpelledAlikeOnEverySystem(t *testing.T) {
	r := &result.Result{Repeat: `wlmsim run "a --live.yaml" --seed 1 --profile 3.10 --set "about=it's --twice" --set "via=a,b"`}
	require.Equal(t, []string{`--set 'about=it'\''s --twice'`, "--set via=a,b"}, replaycmd.Options(r))
}

func TestBackslashStaysInTheNameOfAUnixFile(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a name cannot contain a backslash")
	}
	t.Chdir(t.TempDir())
	require.Equal(t, replaycmd.PathKey("dir/a.yaml"), replaycmd.PathKey(`dir\a.yaml`))
	require.NoError(t, os.WriteFile(`dir\a.yaml`, nil, 0o644))
	require.NotEqual(t, replaycmd.PathKey("dir/a.yaml"), replaycmd.PathKey(`dir\a.yaml`))
}
