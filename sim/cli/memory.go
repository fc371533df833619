package cli

import (
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/memwatch"
)

// exitBeforeOutOfMemory watches memory use until stop is called. If memory is about to run out, it
// prints an explanation and exits with code 3 (inconclusive), which is clearer than a crash.
//
// The commands `up` and `node` are not watched, because their nodes' circuit breaker rejects requests instead. Nor
// are worker processes, whose crashes the parent process reports.
func exitBeforeOutOfMemory(c *cobra.Command, reporter errorReporter) (stop func()) {
	if slices.Contains([]string{"up", "node"}, c.Name()) || c.Flags().Changed("exit-with-parent") {
		return func() {}
	}
	if exact.Enabled && simulatesInProcess(c) {
		// The memory watcher stays off. Its system calls could change how the simulation's goroutines
		// are scheduled, and the same seed would no longer give the same run.
		return func() {}
	}
	return memwatch.Watch(func(err error) {
		reporter.report(c, fmt.Errorf("%w; use smaller files, or fewer searches, shards or nodes", err))
		// The process exits at once, because a simulation or file decoder could not be cancelled
		// before memory runs out.
		os.Exit(exitInconclusive)
	})
}

func simulatesInProcess(c *cobra.Command) bool {
	jobs, err := c.Flags().GetInt("jobs")
	return err == nil && jobs == 0 ||
		c.Name() == "fuzz" || c.Flags().Changed("shrink") || c.Flags().Changed("opensearch")
}
