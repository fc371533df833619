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
		Short: "List scenario steps, faults, named steps and invariants, with examples",
		RunE: func(*cobra.Command, []string) error {
			w := &strings.Builder{}
			catalog := scenario.Catalog()
			for i, item := range catalog {
				if i > 0 && item.Kind != catalog[i-1].Kind {
					fmt.Fprintln(w)
				}
				label := string(item.Kind)
				if item.Kind == scenario.NodeStep {
					// The manual calls this kind a "named step". The value of scenario.NodeStep is
					// public API and cannot be changed to match.
					label = "named step"
				}
				fmt.Fprintf(w, "%s %s: %s\n", label, item.Name, item.Means)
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
