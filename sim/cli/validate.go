package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func newValidate(s streams) *cobra.Command {
	var set []string
	var strict failOnWarning
	c := &cobra.Command{
		Use:   "validate PATH...",
		Short: "Check scenario files without running them",
		Long: `Check scenario files without running them. Valid files are listed on standard output. Each error
goes to standard error as "file:line:column: message", followed by the offending line. If PATH is a
directory, it is searched recursively for .yaml and .yml files.`,
		Example: `  # Write the built-in examples to ./scenarios, and check them all
  wlmsim examples scenarios
  wlmsim validate scenarios

  # Check that a file is still valid with one value changed
  wlmsim validate scenarios/throttle/each-user-has-a-bucket.yaml --set seed=8`,
		Args: atLeastOne("scenario file or directory"),
		RunE: func(c *cobra.Command, args []string) error {
			defer exitOnInterrupt(c.Context(), s)()
			files, err := readFilesWith(s, args, &strict, func(path string, _ ...string) (*scenario.File, error) {
				f, err := readSimulable(scenario.Read, path, set)
				if err != nil {
					return nil, err
				}
				return f, engines.CheckProfile(f)
			})
			if err != nil {
				return err
			}

			for _, f := range files {
				for _, note := range f.parsed.Notes() {
					safetext.Printf(s.err, "%s:%d: note: %s", note.File, note.Line, note.Message)
				}
				if _, err := fmt.Fprintf(s.out, "%s: ok\n", safetext.NoCommands(safetext.Line(f.path))); err != nil {
					return err
				}
			}
			return strict.verdictOf(nil, "")
		},
	}

	c.Flags().StringArrayVar(&set, "set", nil,
		"override a scenario value with `PATH=VALUE` before validating (repeatable)")
	strict.add(c)
	return c
}
