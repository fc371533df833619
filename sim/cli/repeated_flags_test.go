package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRepeatedFlagGetsANoteIfAValueIsDropped(t *testing.T) {
	// Each command ends with a usage error before it does anything.
	for line, want := range map[string]string{
		"ctl burst m1 m2 --role a --role b":                               `--role takes one value, so only the last one, "b", counts`,
		"ctl --as=a burst m1 m2 --as b --as a":                            `--as takes one value, so only the last one, "a", counts`,
		"ctl limit --by role --by username":                               `--by takes one value, so only the last one, "username", counts`,
		"run absent.yaml --seed 1 --seed 2":                               `--seed takes one value, so only the last one, "2", counts`,
		"size absent.yaml --down d1 --down d2":                            `--down takes one value, so only the last one, "d2", counts`,
		"import ./absent -o a.yaml --output b.yaml":                       `--output takes one value, so only the last one, "b.yaml", counts`,
		"run absent.yaml --set a.b=1 --set c=2 --set a.b=3":               `--set a.b takes one value, so only the last one, "3", counts`,
		"run absent.yaml --set a=1 --set a=3 --jobs 0 --exit-with-parent": "",
		"import ./absent --field user=a,index=b --field index=c":          `--field index takes one value, so only the last one, "c", counts`,
		"import ./absent --field user=a,index=b --field user=a":           "",
		"ctl limit --password s3cret --password t0p":                      "--password takes one value, so only the last one counts",
		"ctl limit --control a --control u:t0p@host":                      "--control takes one value, so only the last one counts",
		"ctl burst m1 m2 --role a --role a":                               "",
		"ctl burst m1 --role a -- --role b":                               "",
		"ctl burst m1 m2 --as --role --role b":                            "",
		"run absent.yaml --set a=1 --set b=2":                             "",
		"run absent.yaml --profile 3.9 --profile 3.10":                    "",
		"import ./absent --field user=a --field index=b":                  "",
	} {
		code, _, errs := command(strings.Fields(line)...)
		require.Equal(t, exitUsage, code, "%s: %s", line, errs)
		notes, _, _ := strings.Cut(errs, "wlmsim: ")
		if want != "" {
			want = "note: " + want + "\n"
		}
		require.Equal(t, want, notes, line)
	}
}
