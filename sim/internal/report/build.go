package report

import (
	"fmt"
	"io"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

// buildsOf returns the distinct builds of wlmsim that have found a failure. There can be several only if the
// results were merged from several commands.
func buildsOf(results []*result.Result) (builds []string) {
	for _, r := range results {
		if r.Build != "" && !slices.Contains(builds, r.Build) {
			builds = append(builds, r.Build)
		}
	}
	return builds
}

// writeBuilds writes the last lines of a text report, which name each build of wlmsim that has found a failure.
func writeBuilds(w io.Writer, results []*result.Result, o Options) error {
	for _, build := range buildsOf(results) {
		if _, err := io.WriteString(&printer{Writer: w, Options: o}, buildLine(build, o)); err != nil {
			return err
		}
	}
	return nil
}

// buildLine returns the line that names a build. It is aligned with the "repeat" line of a failure.
func buildLine(build string, o Options) string {
	return fmt.Sprintf("  %-12s %s\n", "build", (&printer{Options: o}).wrapped(build, checkIndent))
}
