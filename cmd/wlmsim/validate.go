package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

func newValidate(s streams) *cobra.Command {
	var set []string
	c := &cobra.Command{
		Use:   "validate PATH...",
		Short: "Check scenario files without running them",
		Long: `Check scenario files without running them. All errors of all files go to standard
error, as file:line:col: message and the line itself; valid files are named on standard
output. A folder means every .yaml file under it.`,
		Example: `  wlmsim validate scenarios
  wlmsim validate lag.yaml --set seed=8`,
		Args: atLeastOne("scenario file or folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			files, err := readFiles(s, args, set)
			if err != nil {
				return err
			}
			for _, f := range files {
				if _, err := fmt.Fprintf(s.out, "%s: ok\n", safetext.NoCommands(safetext.Line(f.path))); err != nil {
					return err
				}
			}
			return nil
		},
	}
	c.Flags().StringArrayVar(&set, "set", nil, "PATH=VALUE: change a value of the files before they are checked (repeatable)")
	return c
}
