package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/internal/toolchain"
)

func newOverlay(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "overlay [DIR]",
		Short: "Write the Go build overlay for your tests, and print its path",
		Long: `Write patched copies of a few Go toolchain source files to DIR (default bin/_overlay) and
print the path of the overlay file. Package interleave needs it to explore your Go code. With
-tags exact, it also makes a seed determine the entire schedule of a simtest run.
The exit code is 3 if the installed Go version is not supported. If only interleave does not
support it, there is a warning, and the overlay still gives exact seeds.

  go test -overlay "$(wlmsim overlay)" -tags exact ./...`,
		Args: atMostOne("directory"),
		RunE: func(c *cobra.Command, args []string) error {
			dir := "bin/_overlay"
			if len(args) == 1 {
				dir = args[0]
			}

			t, err := toolchain.Find(c.Context(), "go", ".")
			if err != nil {
				return err
			}
			if err := t.PatchForTests(c.Context(), dir); errors.Is(err, toolchain.ErrNoHooks) {
				fmt.Fprintf(s.err, "warning: this overlay gives only exact seeds: %v\n", err)
			} else if err != nil {
				return err
			}

			if t.Copied {
				fmt.Fprintf(s.err,
					"Go does not allow overlays on a toolchain in the module cache: instead of go, run its copy, %s\n",
					t.Go())
			}
			_, err = fmt.Fprintln(s.out, t.Overlay)
			return err
		},
	}
}
