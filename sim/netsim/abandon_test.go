package netsim_test

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/netsim"
)

// tcpTrial is one line of the recording that `make real-tcp` makes. Its times are seconds since the start of the
// partition. sim/internal/tools/realtcp explains the fields.
type tcpTrial struct {
	Writes, Arrivals []float64
	Close, Heal      float64
	Killed           bool
	ReceiverCloses   float64 `json:"receiver_closes"`
	OnlyAcks         bool    `json:"only_acks"`
}

// trialConnection is a connection from host a to host b, whose messages have one byte.
type trialConnection struct{ write, closeSender, closeReceiver func() }

func trialStream(n *netsim.Network, arrived func()) trialConnection {
	listener := must(n.Host("b").Listen(1))
	sender := must(n.Host("a").Dial(context.Background(), "b:1"))
	receiver := must(listener.Accept())
	go func() {
		for {
			if _, err := io.ReadFull(receiver, make([]byte, 1)); err != nil {
				return
			}
			arrived()
		}
	}()
	return trialConnection{
		write:         func() { must(sender.Write([]byte("x"))) },
		closeSender:   func() { check(sender.Close()) },
		closeReceiver: func() { check(receiver.Close()) },
	}
}

func trialKept(n *netsim.Network, arrived func()) trialConnection {
	var listener net.Listener
	for _, name := range []string{"a", "b"} {
		listener = must(n.Host(name).Listen(1))
		n.Host(name).KeptConnections(1).OnBreak(func(string) {})
	}
	n.Host("b").KeptConnections(1).Receive(func([]byte) { arrived() })
	must(n.Host("a").DialPooled(context.Background(), "b:1"))
	kept := n.Host("a").KeptConnections(1)
	return trialConnection{
		write:         func() { kept.Send("b:1", []byte("x"), time.Hour) }, // A refused packet fails the test by not arriving.
		closeSender:   func() { kept.Disconnect("b:1") },
		closeReceiver: func() { check(listener.Close()) },
	}
}

// play returns when each message of the trial arrives in the simulated network.
func (c tcpTrial) play(n *netsim.Network, connect func(*netsim.Network, func()) trialConnection) (arrivals []float64) {
	arrived := make(chan time.Time, len(c.Writes))
	conn := connect(n, func() { arrived <- time.Now() })
	partition := n.Partition
	if c.OnlyAcks {
		partition = n.PartitionOneWay
	}
	if c.Killed {
		conn.closeSender = n.Host("a").Crash
	}

	start := time.Now()
	at := func(seconds float64, do func()) {
		if seconds > 0 {
			time.AfterFunc(time.Duration(seconds*float64(time.Second)), do)
		}
	}
	at(c.Heal, must(partition([]string{"b"}, []string{"a"})).Heal)
	at(c.Close, conn.closeSender)
	at(c.ReceiverCloses, conn.closeReceiver)
	for _, seconds := range c.Writes {
		at(seconds, conn.write)
	}
	time.Sleep(5 * time.Minute)

	for range len(arrived) {
		arrivals = append(arrivals, (<-arrived).Sub(start).Seconds())
	}
	return arrivals
}

// The same messages must arrive as in Linux. They may arrive earlier, because neither the backoff after a partition
// nor the wait for acknowledgements is simulated.
func TestPartitionLosesWhatLinuxLoses(t *testing.T) {
	const retransmissionAfterAMinute = 106 // seconds; the one before it comes after 53 s

	for line := range strings.Lines(string(must(os.ReadFile("testdata/linux-tcp.jsonl")))) {
		var c tcpTrial
		require.NoError(t, json.Unmarshal([]byte(line), &c))
		want := len(c.Arrivals)
		if c.Heal >= 60 && c.Heal < c.Close && c.Close < retransmissionAfterAMinute {
			// The socket is closed after the partition, but during the backoff. The simulated message has
			// arrived by then.
			require.Empty(t, c.Arrivals, line)
			want = len(c.Writes)
		}

		for name, connect := range map[string]func(*netsim.Network, func()) trialConnection{
			"stream": trialStream, "kept connection": trialKept,
		} {
			inBubble(t, netsim.Config{}, func(n *netsim.Network) {
				got := c.play(n, connect)
				assert.Len(t, got, want, "%s: %s", name, line)
				for i := range min(len(got), len(c.Arrivals)) {
					// The recording rounds down to a tenth of a second.
					assert.Less(t, got[i], c.Arrivals[i]+0.1, "%s: %s", name, line)
					assert.True(t, c.OnlyAcks || got[i] > c.Heal, "%s: crossed the partition: %s", name, line)
				}
			})
		}
	}
}

func TestPacketInThePausedReceiversSocketOutlastsAPartition(t *testing.T) {
	inBubble(t, netsim.Config{}, func(n *netsim.Network) {
		arrived := make(chan struct{}, 2)
		conn := trialKept(n, func() { arrived <- struct{}{} })
		pause := n.Host("b").Isolate()
		conn.write()
		time.Sleep(time.Second)

		cut := must(n.Partition([]string{"a"}, []string{"b"}))
		conn.write()
		time.Sleep(time.Second)
		conn.closeSender()
		time.Sleep(2 * time.Minute)
		cut.Heal()
		pause.Heal()
		time.Sleep(time.Second)
		assert.Len(t, arrived, 1, "only the packet that was sent into the partition is lost")
	})
}
