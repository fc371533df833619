package cli

import (
	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/diff"
)

func newDiff(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "diff A B",
		Short: "Compare the results of two runs, such as before and after a change",
		Long: `Show how results differ, for example before and after you change a scenario. A and B are
directories that wlmsim run or wlmsim explore wrote with --out. Give the earlier directory first.`,
		Example: `  # Explore one race with two versions of the throttle (profiles), and compare the outcomes
  wlmsim examples scenarios
  wlmsim explore scenarios/explore/the-registration-lag.yaml --out before
  wlmsim explore scenarios/explore/the-registration-lag.yaml --out after --profile submitted
  wlmsim diff before after`,
		Annotations: map[string]string{detailsKey: diffDetails},
		Args:        exactly(2, "two directories"),
		RunE: func(c *cobra.Command, args []string) error {
			defer exitOnInterrupt(c.Context(), s)()
			equal, err := diff.Folders(s.out, args[0], args[1])
			switch {
			case err != nil:
				return usageError{err}
			case !equal:
				// The error needs no message, because the differences have already been printed.
				return verdictError{verdict: check.Failed}
			}
			return nil
		},
	}
}
