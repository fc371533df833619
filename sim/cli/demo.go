package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/demo"
)

const afterDemo = `
Next, write a report that shows each bug beside its fix:
  wlmsim demo --out review
Or replay the registration lag step by step:
  wlmsim examples scenarios
  wlmsim run scenarios/` + demo.LagExample + "\n"

func newDemo(s streams) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use:   "demo",
		Short: "Show a limit throttling searches, and four known bugs",
		Long: `See what wlmsim does, in about ten seconds. The demo starts three nodes on this machine, and shows
a per-user limit throttling searches. It then replays four bugs that reviewers found in the pull request
that added throttling to OpenSearch. Without --out, the demo leaves no files behind.`,
		Example: `  wlmsim demo

  # Also write review/index.html, which shows each bug beside its fix
  wlmsim demo --out review`,
		Annotations: map[string]string{detailsKey: demoDetails},
		RunE: func(c *cobra.Command, _ []string) error {
			if err := makeOutputDir(out); err != nil {
				return usageError{err}
			}
			err := runDemo(c.Context(), s)
			if err == nil && out != "" {
				err = writeReviewPage(c.Context(), s, out, c.Root().Version)
			} else if err == nil {
				fmt.Fprint(s.err, afterDemo)
			}
			if c.Context().Err() != nil {
				return fmt.Errorf("the demo was interrupted: %w", c.Context().Err())
			}
			return err
		},
	}
	c.Flags().StringVar(&out, "out", "",
		"write an HTML report of the four bugs (index.html) to `DIR`, with the results and the scenario files of its runs")
	return c
}

func runDemo(ctx context.Context, s streams) error {
	err := withDemoCluster(ctx, func(url string) error {
		if err := demo.Run(ctx, url, s.out, s.err); err != nil {
			return verdictError{check.Failed, err.Error()}
		}
		if err := demo.ShowLag(ctx, url, s.out); err != nil {
			return verdictError{check.Failed, err.Error()}
		}
		return nil
	})
	if err != nil {
		return err
	}
	// Run the simulations only after the live nodes have stopped, because in the deterministic build a simulation
	// takes over the process's scheduler.
	if err := demo.ShowReview(ctx, scenarios.FS(), s.out); err != nil {
		return verdictError{check.Failed, err.Error()}
	}
	return nil
}

// writeReviewPage runs the examples of the review's four bugs as `wlmsim run --out dir` does, and prints
// the path of the page. It first writes the examples into dir, so that the page's replay commands name
// files that exist outside a clone too.
func writeReviewPage(ctx context.Context, s streams, dir, build string) error {
	// Use the JSON format, although the output is discarded. With the text format, the error of a failed run would
	// lack the summary, and only that error is shown.
	args := []string{"--profile=submitted,reviewed", "--format=json", "--out=" + dir, "--"}
	for _, name := range demo.ReviewExamples() {
		text, err := fs.ReadFile(scenarios.FS(), name)
		if err != nil {
			return err
		}
		path := filepath.Join(dir, examplesDir, name)
		if _, err := writeExample(s.err, path, text); err != nil {
			return err
		}
		if kept, err := os.ReadFile(path); err == nil && !bytes.Equal(kept, text) {
			fmt.Fprintln(s.err, "the report runs your version of that file. To see the built-in example instead, delete the file and run this again")
		}
		args = append(args, path)
	}

	var notes strings.Builder
	run := newRun(streams{out: io.Discard, err: &notes})
	run.SetArgs(args)
	run.Version, run.SilenceErrors, run.SilenceUsage = build, true, true
	if err := run.ExecuteContext(ctx); err != nil {
		fmt.Fprint(s.err, notes.String())
		return err
	}
	fmt.Fprintln(s.out)
	safetext.Printf(s.out, "To see each bug beside its fix, open %s in a browser.\n", filepath.Join(dir, "index.html"))
	return nil
}

// withDemoCluster starts `wlmsim up` in this process, calls use with the URL of the first node, and
// then stops the cluster.
func withDemoCluster(ctx context.Context, use func(url string) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	description, out := io.Pipe()
	up := newUp(streams{out: out, err: io.Discard})
	up.SetArgs([]string{"--http=127.0.0.1:0", "--format=json", "--allow-holds"})
	up.SilenceErrors, up.SilenceUsage = true, true
	stopped := make(chan error, 1)
	go func() {
		defer out.Close()
		stopped <- up.ExecuteContext(ctx)
	}()
	var started upCluster
	err := json.NewDecoder(description).Decode(&started)
	if err == nil {
		err = use(started.Nodes[0].URL)
	}
	stop()
	// The pipe is drained so that `up` cannot block on a write while it shuts down.
	_, _ = io.Copy(io.Discard, description)
	return errors.Join(<-stopped, err)
}
