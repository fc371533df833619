package cli

import (
	"io"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
)

func TestEveryIntegerFlagIsDecimal(t *testing.T) {
	checked := 0
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Set("010") == nil {
				require.NotEqual(t, "8", f.Value.String(), "%s --%s", c.CommandPath(), f.Name)
			}
			if !isInteger(f) {
				return
			}
			checked++
			for text, want := range map[string]string{"010": "10", "008": "8", "00": "0", "+7": "7"} {
				require.NoError(t, f.Value.Set(text), f.Name)
				require.Equal(t, want, f.Value.String(), f.Name)
			}
			for _, text := range []string{"0x10", "0o10", "0b1", "1_000", "", "1e3", "18446744073709551616"} {
				require.Error(t, f.Value.Set(text), "--%s %s", f.Name, text)
			}
		})
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(newRoot(streams{out: io.Discard, err: io.Discard}, "test"))
	require.Greater(t, checked, 10)
}

func TestVariableOfAnIntegerFlagIsDecimal(t *testing.T) {
	run, _, err := newRoot(streams{out: io.Discard, err: io.Discard}, "test").Find([]string{"run"})
	require.NoError(t, err)
	require.NoError(t, fromEnvironment(run, func(name string) (string, bool) { return "010", name == "WLMSIM_SEED" }))
	require.Equal(t, "10", run.Flag("seed").Value.String())
}
