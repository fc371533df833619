package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnknownCommandSuggestsTheRightOne(t *testing.T) {
	for _, row := range []struct{ line, want string }{
		{"replay a.yaml", `unknown command "replay": did you mean wlmsim run?`},
		{"replay a.yaml --seed 3", `unknown command "replay": did you mean wlmsim run?`},
		{"help scenarios", `unknown command "scenarios": did you mean wlmsim scenario?`},
		{"status", `unknown command "status": did you mean wlmsim ctl status?`},
		{"kill m2 --for 5s", `unknown command "kill": did you mean wlmsim ctl kill?`},
		{"crash m2", `unknown command "crash": did you mean wlmsim ctl crash?`},
		{"heal", `unknown command "heal": did you mean wlmsim ctl heal?`},
		{"start", `unknown command "start": did you mean wlmsim up?`},
		{"rum", `unknown command "rum": did you mean wlmsim run?`},
		{"frobnicate", `unknown command "frobnicate"`},
		{"--versoin", `unknown flag --versoin: did you mean --version?`},
		{"run a.yaml --sed 1", `unknown flag --sed: did you mean --seed?`},
	} {
		t.Run(row.line, func(t *testing.T) {
			code, out, errs := command(strings.Fields(row.line)...)
			require.Equal(t, 2, code)
			require.Empty(t, out)
			require.Contains(t, errs, "wlmsim: "+row.want+"\n")
		})
	}
}
