package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/toolchain"
)

func newOverlay(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "overlay [DIR]",
		Short: "Write the build overlay of the deterministic build and print its path",
		Long: `Write copies of some source files of the installed Go toolchain, edited so that a seed
determines every order in a run, into DIR (default bin/_overlay), and print the path of
the overlay file, for the tests of your own client. ` + "`make build`" + ` uses it by itself. The exit
code is 3 if this version of the toolchain is not supported.

  go test -overlay "$(wlmsim overlay)" -tags exact ./...`,
		Args: atMostOne("folder"),
		RunE: func(c *cobra.Command, args []string) error {
			dir := "bin/_overlay"
			if len(args) == 1 {
				dir = args[0]
			}
			t, err := toolchain.Find(c.Context(), "go", ".")
			if err != nil {
				return err
			}
			if err := t.Patch(dir); err != nil {
				return err
			}
			if t.Copied {
				fmt.Fprintf(s.err, "Go allows no overlay on a toolchain in the module cache: instead of go, run its copy, %s\n", t.Go())
			}
			_, err = fmt.Fprintln(s.out, t.Overlay)
			return err
		},
	}
}
