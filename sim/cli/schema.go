package cli

import (
	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func newSchema(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "schema",
		Short: "Print the JSON Schema for scenario files",
		Long: `Print the JSON Schema for scenario files. An editor can use it to complete keys and to mark errors
as you type.`,
		Example: `  wlmsim schema > wlmsim.schema.json
  # Then begin each scenario file with this comment, so that the editor finds the schema:
  # yaml-language-server: $schema=wlmsim.schema.json`,
		RunE: func(*cobra.Command, []string) error {
			_, err := s.out.Write(scenario.Schema())
			return err
		},
	}
}
