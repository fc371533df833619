package cli

import (
	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/compare"
)

func newDiff(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "diff A B",
		Short: "Compare two result directories written by --out",
		Long: `Compare two directories written by "run --out" or "explore --out", for example before and
after a change. The report covers verdicts, expectation values, per-load metrics, responses
to named searches and race outcomes. For two runs with the same seed, it also shows the
first event at which they diverge.

Give the earlier directory first. Up to ten results that differ are shown in detail,
beginning with those that now fail. The last line is a summary of all results.

Runs are compared if they have the same file, seed and listed --set values. A run is compared
with one of another profile only if it has no partner of its own profile. If each directory
has only one result, those two are always compared.

As with diff(1), the exit code is 0 if the results are the same, 1 if they differ, and 2 if
they cannot be compared, as when a timeout or an interrupt has stopped a run.`,
		Example: `  wlmsim examples scenarios
  wlmsim explore scenarios/explore/the-registration-lag.yaml --out before
  wlmsim explore scenarios/explore/the-registration-lag.yaml --out after --profile submitted
  wlmsim diff before after`,
		Args: exactly(2, "two directories"),
		RunE: func(c *cobra.Command, args []string) error {
			defer exitOnInterrupt(c.Context(), s)()
			equal, err := compare.Folders(s.out, args[0], args[1])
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
