package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/pflag"
)

// addObsoleteExploreFlags adds --strategy and --no-reduction as hidden flags. They have had no effect
// since version 0.1.0, but `explore` accepts them so that old scripts keep working.
func addObsoleteExploreFlags(flags *pflag.FlagSet) {
	flags.String("strategy", "", "one node is explored systematically, and a whole cluster at random; --schedules and --preemptions set the bounds")
	flags.Bool("no-reduction", false, "no interleaving of named steps is skipped as equivalent to another")
	flags.Lookup("strategy").Hidden = true
	flags.Lookup("no-reduction").Hidden = true
}

// noteObsoleteExploreFlags tells a user who passed --strategy or --no-reduction that the flag no
// longer has any effect. An unknown strategy is still an error.
func noteObsoleteExploreFlags(w io.Writer, flags *pflag.FlagSet) error {
	strategy := flags.Lookup("strategy")
	if !slices.Contains([]string{"", "dfs", "pct", "random"}, strategy.Value.String()) {
		return fmt.Errorf("--strategy %s: want dfs, pct or random, or omit the flag, which no longer has any effect",
			strategy.Value)
	}
	for _, f := range []*pflag.Flag{strategy, flags.Lookup("no-reduction")} {
		if f.Changed {
			fmt.Fprintf(w, "wlmsim: --%s no longer has any effect: %s\n", f.Name, f.Usage)
		}
	}
	return nil
}
