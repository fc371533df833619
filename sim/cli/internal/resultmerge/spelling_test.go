package resultmerge

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestRunIsIdentifiedWhicheverSystemAndReleaseStoredIt(t *testing.T) {
	stored := []struct{ name, file, command string }{
		{"Linux", "my dir/a.yaml", `wlmsim run 'my dir/a.yaml' --seed 1 --profile 3.10 --set 'about=it'\''s'`},
		{"Linux, with a dot", "./my dir/a.yaml", `wlmsim run './my dir/a.yaml' --seed 1 --profile 3.10 --set 'about=it'\''s'`},
		{"Windows, up to 0.8.0", `.\my dir\a.yaml`, `wlmsim run '.\my dir\a.yaml' --seed 1 --profile 3.10 --set 'about=it'\''s'`},
		{"Windows", "my dir/a.yaml", `wlmsim run "my dir/a.yaml" --seed 1 --profile 3.10 --set "about=it's"`},
	}
	ran := func(file, command string, verdict check.Verdict) File {
		r := &result.Result{File: file, Repeat: command, Seed: 1, Profile: "3.10", Verdict: verdict}
		return File{Results: []*result.Result{r}}
	}
	for _, a := range stored {
		for _, b := range stored {
			t.Run(a.name+" and "+b.name, func(t *testing.T) {
				passed := ran(a.file, a.command, check.Passed)
				merged, err := Merge([]File{passed, ran(b.file, b.command, check.Passed)}, io.Discard)
				require.NoError(t, err)
				require.Len(t, merged.Results, 1, "a duplicate")

				_, err = Merge([]File{passed, ran(b.file, b.command, check.Failed)}, io.Discard)
				require.ErrorContains(t, err, "says failed", "a conflict")

				merged, err = Merge([]File{passed, ran(b.file, b.command+" --twice", check.Failed)}, io.Discard)
				require.NoError(t, err)
				require.Len(t, merged.Results, 2, "another run")

				name := b.file + " 3.10"
				for _, commands := range []map[string][]string{{name: {b.command}}, nil} {
					planned := File{NotRun: []string{name}, NotRunRepeat: commands}
					merged, err = Merge([]File{planned, passed}, io.Discard)
					require.NoError(t, err)
					require.Empty(t, merged.NotRun, "a retry")
				}
			})
		}
	}
}
