package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
)

func newOverlay(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "overlay [DIR]",
		Short: "Write the Go build overlay for your tests, and print its path",
		Long: `Prepare a build overlay for Go tests that use wlmsim's packages, and print its path for go test
-overlay. The overlay replaces a few source files of the Go toolchain with patched copies, so that
wlmsim can control the order of goroutines. The copies are written to DIR, by default bin/_overlay.`,
		Example:     `  go test -overlay "$(wlmsim overlay)" -tags exact ./...`,
		Annotations: map[string]string{detailsKey: overlayDetails},
		Args:        atMostOne("directory"),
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
