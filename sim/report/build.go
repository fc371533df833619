package report

import (
	"fmt"
	"io"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

// buildsOf returns each build that has found a failure, once. Only merged results can have several.
func buildsOf(results []*result.Result) (builds []string) {
	for _, r := range results {
		if r.Build != "" && !slices.Contains(builds, r.Build) {
			builds = append(builds, r.Build)
		}
	}
	return builds
}

// writeBuilds ends a text report that has a failure.
func writeBuilds(w io.Writer, results []*result.Result, o Options) error {
	for _, build := range buildsOf(results) {
		if _, err := io.WriteString(&printer{Writer: w, Options: o}, buildLine(build, o)); err != nil {
			return err
		}
	}
	return nil
}

// buildLine returns a line that is aligned with the command that repeats a failure.
func buildLine(build string, o Options) string {
	return fmt.Sprintf("  %-12s %s\n", "build", (&printer{Options: o}).wrapped(build, checkIndent))
}
