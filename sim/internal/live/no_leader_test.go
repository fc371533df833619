package live_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/node"
)

// logHook gets each line of a log, in the goroutine that writes it.
type logHook func(line string)

func (h logHook) Write(line []byte) (int, error) {
	h(string(line))
	return len(line), nil
}

func (h logHook) logger(level slog.Level) *slog.Logger {
	return slog.New(slog.NewTextHandler(h, &slog.HandlerOptions{Level: level}))
}

// leaveOneOfTwoManagers stores a cluster of m1, m2 and c1 in dir, whose leader m1 has left or tried to. It
// returns the groups whose creation was acknowledged.
func leaveOneOfTwoManagers(t *testing.T, dir string, succeeds bool) (groups []string) {
	start := func(o live.NodeOptions) (n *live.Node, stop func() error) {
		o.DataDir, o.FailureDetection = filepath.Join(dir, o.Name), node.DetectOpenSearch
		n, err := live.StartNode(o)
		require.NoError(t, err)
		stop = sync.OnceValue(n.Close)
		t.Cleanup(func() { require.NoError(t, stop()) })
		require.NoError(t, n.Ready(within(t)))
		return n, stop
	}

	// No named step lies between the leader's removal from the cluster state and that from Raft. But Raft logs
	// the latter before it stores and sends it, so the log can hold it there.
	removing, sawRemoval := context.WithCancel(t.Context())
	defer sawRemoval()
	held, resume := context.WithCancel(t.Context())
	defer resume()
	holdRemoval := logHook(func(line string) {
		if strings.Contains(line, "RemoveServer") {
			sawRemoval()
			<-held.Done()
		}
	})

	m1, stopM1 := start(live.NodeOptions{Name: "m1", NewCluster: true, Log: holdRemoval.logger(slog.LevelDebug)})
	join := []string{m1.Addresses.Gossip}
	m2, stopM2 := start(live.NodeOptions{Name: "m2", Join: join})
	c1, stopC1 := start(live.NodeOptions{Name: "c1", Join: join, Roles: []cluster.Role{cluster.CoordinatingOnly}})
	write := func(via *live.Node, group string) {
		put(t, nodeProposer{via}, "id-"+group, group)
		groups = append(groups, group)
	}
	for _, via := range []*live.Node{m1, m2, c1} {
		write(via, "via-"+via.Name())
	}

	leaving, giveUp := context.WithCancel(within(t))
	defer giveUp()
	left := make(chan error, 1)
	go func() { left <- m1.Leave(leaving) }()
	select {
	case <-removing.Done():
	case err := <-left:
		t.Fatalf("the leave has ended without Raft's line in the log: %v", err)
	}

	if succeeds {
		resume()
		require.NoError(t, <-left)
		require.NoError(t, stopM1())
		write(m2, "after-the-leave")
	} else {
		require.NoError(t, stopM2())
		resume()
		require.Eventually(t, func() bool { return len(m1.Voters()) == 1 }, time.Minute, 10*time.Millisecond)
		giveUp()
		require.Error(t, <-left)
	}

	for _, stop := range []func() error{stopM1, stopM2, stopC1} {
		require.NoError(t, stop())
	}
	return groups
}

type nodeProposer struct{ *live.Node }

func (n nodeProposer) Propose(ctx context.Context, c cluster.Command) error {
	_, err := n.Node.Propose(ctx, c)
	return err
}

// warningOfStuckStart starts a cluster that cannot become ready, and returns its warning about that.
func warningOfStuckStart(t *testing.T, o live.Options) (warning string) {
	ctx, interrupt := context.WithCancel(within(t))
	defer interrupt()
	o.Node.Log = logHook(func(line string) {
		if strings.Contains(line, "still waiting") {
			warning = line
			interrupt()
		}
	}).logger(slog.LevelWarn)
	_, err := live.Up(ctx, o)
	require.ErrorIs(t, err, context.Canceled)
	return warning
}

// awaitLocalStateWith returns a member's own cluster state, once it has a group.
func awaitLocalStateWith(t *testing.T, m live.Member, group string) string {
	client := newClient(t, nil)
	for ctx := within(t); ; time.Sleep(10 * time.Millisecond) {
		_, state := get(t, client, "http://"+m.Addresses().HTTP+"/_cluster/state?local=true")
		if strings.Contains(state, group) {
			return state
		}
		require.NoError(t, ctx.Err(), "%s lacks %s", m.Name(), group)
	}
}

// This follows "Recover two managers" in the manual.
func TestCopiedLogRecoversTwoManagersWithEveryWrite(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the warning of a slow start")
	}
	for _, row := range []struct {
		name          string
		leaveSucceeds bool
	}{
		{"the removal has not reached m2", false},
		{"the leave has succeeded", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			groups := leaveOneOfTwoManagers(t, dir, row.leaveSucceeds)
			options := live.Options{Nodes: 2, Coordinators: 1, HTTP: "127.0.0.1:0", DataDir: dir}
			options.Node.FailureDetection = node.DetectOpenSearch
			if !row.leaveSucceeds {
				warning := warningOfStuckStart(t, options)
				require.Contains(t, warning, "enough voters are running, but they have elected no leader")
				require.Contains(t, warning, "docs/troubleshooting.md#no-leader")
				require.Contains(t, warning, "m1: an election needs 1 of the voters (m2)")
				require.Contains(t, warning, "m2: an election needs 2 of the voters (m1, m2)")
			}

			left, stayed := filepath.Join(dir, "m1", "raft"), filepath.Join(dir, "m2", "raft")
			require.NoError(t, os.Rename(left, filepath.Join(t.TempDir(), "aside")))
			require.NoError(t, os.CopyFS(left, os.DirFS(stayed)))

			for _, group := range []string{"after-the-recovery", "after-a-restart"} {
				c, err := live.Up(within(t), options)
				require.NoError(t, err)
				put(t, c.Members[0], "id-"+group, group)
				groups = append(groups, group)
				for _, m := range c.Members {
					state := awaitLocalStateWith(t, m, group)
					for _, name := range groups {
						require.Contains(t, state, `"`+name+`"`, m.Name())
					}
				}
				require.NoError(t, c.Close())
			}
		})
	}
}
