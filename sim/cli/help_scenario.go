package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/cli/internal/helptext"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// newLanguage returns the help topic for scenario files.
func newLanguage(s streams) *cobra.Command {
	c := &cobra.Command{
		Use:   "scenario",
		Short: "Show a quick reference for scenario files",
		RunE:  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.SetHelpFunc(func(*cobra.Command, []string) {
		fmt.Fprint(s.out, helptext.Sheet(scenario.Language(), helpWidth(s.out)))
	})
	return c
}
