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
		Long: `Write a short, commented scenario that you can run and then edit. A scenario is a YAML file that
describes a cluster, its searches and the results that you expect. FILE defaults to scenario.yaml, and
must not exist yet. For the file format, see wlmsim help scenario.`,
		Example: `  wlmsim init limits.yaml
  wlmsim run limits.yaml`,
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
