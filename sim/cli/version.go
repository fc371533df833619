package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
)

// release is the version number that wlmsim prints before its commit.
const release = "0.22.0"

// version returns the line that `wlmsim version` prints: the release, the commit, the Go version, and
// whether this is the deterministic build.
func version(commit string) string {
	if info, ok := debug.ReadBuildInfo(); ok && commit == "" {
		commit = commitOf(info)
	}
	build := "normal build: seeds are not exact until you run wlmsim rebuild"
	if exact.Enabled {
		build = "deterministic build"
	}
	return fmt.Sprintf("wlmsim %s, commit %s, %s %s/%s, %s",
		release, cmp.Or(commit, "unknown"), runtime.Version(), runtime.GOOS, runtime.GOARCH, build)
}

// commitOf returns the short hash of the commit from which the binary was built. It reads the hash
// from the VCS stamp or from the module's pseudo-version. For a tagged module version it returns the
// tag, and otherwise "".
func commitOf(info *debug.BuildInfo) string {
	var revision, dirty string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), 7)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	if revision != "" {
		return revision + dirty
	}
	if pseudo := regexp.MustCompile(`\d{14}-([0-9a-f]{7})`).FindStringSubmatch(info.Main.Version); pseudo != nil {
		return pseudo[1]
	}
	return strings.TrimPrefix(info.Main.Version, "(devel)")
}

func newVersion(s streams) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version and commit (same as --version)",
		Long:    `Print the version of wlmsim, and the commit that it was built from. The flag --version does the same.`,
		Example: `  wlmsim version`,
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(s.out, c.Root().Version)
			return err
		},
	}
}
