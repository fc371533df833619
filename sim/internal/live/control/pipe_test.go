package control_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// With --processes, the call that ends a partition must reach a node that is trying to leave.
func TestCallOvertakesALeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipe, errs := control.NewPipe(io.Discard, nil), make(chan error)
		for _, call := range []control.Call{{Leave: true}, {ReleaseAll: true}} {
			go func() {
				_, err := pipe.Call(t.Context(), call)
				if call.Leave {
					errs <- err
				}
			}()
			synctest.Wait()
		}

		require.True(t, pipe.ReadLine([]byte(`control {}`)))
		require.True(t, pipe.ReadLine([]byte(`control {"Leave": true, "Error": "no leader"}`)))
		require.EqualError(t, <-errs, "no leader")
	})
}

// The reply is that of a real node, whose network reaches nobody. It passes through a pipe, as with --processes.
func TestStartSaysWhatANodeWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, err := netsim.New(netsim.Config{Seed: 1})
		require.NoError(t, err)
		host := network.Host("m2")
		raft, err := host.Listen(9300)
		require.NoError(t, err)
		streams, err := host.Listen(9400)
		require.NoError(t, err)
		packets, err := host.ListenPacket(9400)
		require.NoError(t, err)
		switches, err := wlm.SwitchesOf(wlm.ProfileReviewed)
		require.NoError(t, err)
		meter := &control.Meter{}
		n, err := node.Start(node.Config{
			Name: "m2", ID: node.NewID(2), Roles: []cluster.Role{cluster.Manager}, Switches: switches,
			Store: replica.Memory(), Front: meter.Front,
			Raft: node.RaftNetwork{Address: host.Address(9300), Listener: raft, Dial: host.Dial},
			Gossip: node.GossipNetwork{
				Address: host.Address(9400), Network: gossip.Network{Listener: streams, Packets: packets, Dial: host.Dial},
			},
		})
		require.NoError(t, err)
		defer func() {
			require.NoError(t, errors.Join(n.Close(), network.Close()))
			time.Sleep(time.Minute) // memberlist's goroutines wait for their timers even after a shutdown.
		}()

		agent := control.Agent{Node: n, Meter: meter, Digester: &control.Digester{}, Verdicts: &control.Verdicts{}}
		var pipe *control.Pipe
		replies := lineHandler(func(line []byte) { pipe.ReadLine(line) })
		pipe = control.NewPipe(lineHandler(func(line []byte) { agent.ServeLine(t.Context(), line, replies) }), nil)
		leader, _ := (&fakeNode{name: "m1"}).start(nil)
		starting := &control.Instance{Addresses: []string{"m2"}, Call: pipe.Call, Close: func() error { return nil }}
		c := control.New([]control.Node{{Name: "m1", First: leader}, {Name: "m2", First: starting}}, true)
		defer c.Close()

		_, err = c.Do(t.Context(), "start", control.Request{Node: "m2"})
		require.ErrorContains(t, err, "node m2 was started, but is not ready: it is still starting after 30s, and waits for a response from")
	})
}

// lineHandler is called with each line that is written to it.
type lineHandler func(line []byte)

func (h lineHandler) Write(line []byte) (int, error) {
	h(line)
	return len(line), nil
}
