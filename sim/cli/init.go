package cli

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func newInit(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "init [FILE]",
		Short: "Create a minimal scenario in which a search is throttled",
		Long: "Write a short, commented scenario to FILE (default scenario.yaml), which must not already exist.\n" +
			"See `wlmsim help scenario` for the file format.",
		Args: atMostOne("file"),
		RunE: func(_ *cobra.Command, args []string) error {
			path := "scenario.yaml"
			if len(args) == 1 {
				path = args[0]
			}
			err := createText(path, []byte(scenario.Starter()))
			if errors.Is(err, os.ErrExist) {
				return usageError{fmt.Errorf("%s already exists: choose another name with wlmsim init FILE", path)}
			}
			if err != nil {
				return err
			}
			safetext.Printf(fitted(s.err), "wrote %s; next: wlmsim run %s, or wlmsim help scenario\n",
				path, result.Quoted(path))
			return nil
		},
	}
}
