package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/demo"
)

const afterDemo = `
Next, replay the registration lag step by step:
  wlmsim examples scenarios
  wlmsim run scenarios/` + demo.LagExample + "\n"

func newDemo(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "demo",
		Short: "Show a limit throttling searches, and four known bugs",
		Long: `See what wlmsim does, in about ten seconds. The demo starts three nodes on this machine, and shows
a per-user limit throttling searches. It then replays four bugs that reviewers found in the pull request
that added throttling to OpenSearch. The demo leaves no files behind.`,
		Example:     `  wlmsim demo`,
		Annotations: map[string]string{detailsKey: demoDetails},
		RunE: func(c *cobra.Command, _ []string) error {
			err := runDemo(c.Context(), s)
			if c.Context().Err() != nil {
				return fmt.Errorf("the demo was interrupted: %w", c.Context().Err())
			}
			return err
		},
	}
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
	// The live nodes must have stopped, because a simulation takes over the deterministic build's scheduler.
	if err := demo.ShowReview(ctx, scenarios.FS(), s.out); err != nil {
		return verdictError{check.Failed, err.Error()}
	}
	fmt.Fprint(s.err, afterDemo)
	return nil
}

// withDemoCluster starts `wlmsim up` in this process, calls use with the URL of the first node, and
// then stops the cluster.
func withDemoCluster(ctx context.Context, use func(url string) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	description, out := io.Pipe()
	up := newUp(streams{out: out, err: io.Discard})
	// Under fast failure detection, a busy machine could cause an election, and so fail a write.
	up.SetArgs([]string{"--http=127.0.0.1:0", "--format=json", "--allow-holds", "--failure-detection=opensearch"})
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
