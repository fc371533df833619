package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/cli/internal/demo"
)

const afterDemo = `
Next, turn on a known bug and find the schedule that counts a 429 on the wrong group:
  wlmsim examples scenarios
  wlmsim explore scenarios/explore/the-registration-lag.yaml --set switches.missing_counters=default_group
`

func newDemo(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "demo",
		Short: "Demonstrate a per-user limit on a temporary live cluster",
		Long: `Start three live nodes on free ports, limit each user to 10 concurrent searches per node,
and send 25 searches as alice and 5 as bob. The exit code is 1 unless exactly 15 are
throttled. It takes a few seconds and leaves no files.`,
		RunE: func(c *cobra.Command, _ []string) error {
			err := withDemoCluster(c.Context(), func(url string) error {
				if err := demo.Run(c.Context(), url, s.out, s.err); err != nil {
					return verdictError{check.Failed, err.Error()}
				}
				fmt.Fprint(s.err, afterDemo)
				return nil
			})
			if c.Context().Err() != nil {
				return fmt.Errorf("the demo was interrupted: %w", c.Context().Err())
			}
			return err
		},
	}
}

// withDemoCluster starts `wlmsim up` in this process, calls use with the URL of the first node, and
// then stops the cluster.
func withDemoCluster(ctx context.Context, use func(url string) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	description, out := io.Pipe()
	up := newUp(streams{out: out, err: io.Discard})
	up.SetArgs([]string{"--http", "127.0.0.1:0", "--format", "json"})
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
