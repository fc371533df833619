package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func newMigrate(s streams) *cobra.Command {
	var exploration bool
	c := &cobra.Command{
		Use:   "migrate FILE",
		Short: "Convert a scenario file to the current format",
		Long: `Print an old scenario file in the current format. The output omits the file's comments, except for the
header of a shrunk file or a recording. The file itself is not modified. A file with "version: 1" still runs as it is, so you need to migrate it only
to use newer keys.`,
		Example: `  wlmsim migrate old.yaml > new.yaml`,
		Args:    atLeastOne("scenario file"),
		RunE: func(c *cobra.Command, args []string) error {
			defer exitOnInterrupt(c.Context(), s)()
			return migrate(s, args, exploration)
		},
	}
	c.Flags().BoolVar(&exploration, "explore", false, "print only the file's \"explore:\" block, as a scenario. Use this flag if the old file also has steps or load, because the current format then needs a separate file for that block")
	return c
}

func migrate(s streams, paths []string, exploration bool) error {
	files, err := readFilesWith(s, paths, &failOnWarning{}, scenario.Read)
	if err != nil {
		return err
	}
	if len(files) != 1 {
		return usageError{fmt.Errorf("migrate takes one file, not %d: run it once per file", len(files))}
	}
	path, f := files[0].path, files[0].parsed
	switch {
	case exploration && f.Exploration().Explore == nil:
		return usageError{fmt.Errorf("%s has no explore: block: remove --explore", path)}
	case exploration:
		f = f.Exploration()
	case f.Exploration() != f:
		safetext.Printf(s.err, "%s: the explore: block now needs a file of its own; print that with --explore\n", path)
	}
	header := files[0].parsed.FormerHeader() // Without it, an old shrunk file or recording could get another verdict.
	_, err = fmt.Fprintf(s.out, "%s%s", header, scenario.Print(f))
	return err
}
