package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/cli/internal/helptext"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func newSteps(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "steps",
		Short: "List what a scenario can do, and the rules that every run checks",
		Long: `List the requests, faults and checks that you can write under "steps:" in a scenario, each with an
example. The list continues with the named steps, which are points in a node's code at which a scenario
can make the node wait. The list ends with the invariants, which are built-in rules that must hold in
every run.`,
		Example: `  wlmsim steps                # list everything
  wlmsim steps | grep crash   # find out how to crash a node`,
		RunE: func(*cobra.Command, []string) error {
			w := &strings.Builder{}
			catalog := scenario.Catalog()
			for i, item := range catalog {
				if i > 0 && item.Kind != catalog[i-1].Kind {
					fmt.Fprintln(w)
				}
				fmt.Fprintf(w, "%s %s: %s\n", item.Kind, item.Name, item.Means)
				for line := range strings.Lines(item.Example) {
					fmt.Fprintf(w, "    %s", line)
				}
			}

			text := w.String()
			if width := terminalWidth(s.out); width > 0 { // In a pipe, an entry stays on one line, for grep.
				text = helptext.Sheet(text, width)
			}
			_, err := fmt.Fprint(s.out, text)
			return err
		},
	}
}
