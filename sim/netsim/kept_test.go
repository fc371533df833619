package netsim_test

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/sim/netsim"
)

// keptPair connects host a to host b. send uses a timeout of 10 s; arrivals has the time
// of each arrival since keptPair returned.
func keptPair(n *netsim.Network) (send func(string) bool, arrivals chan time.Duration) {
	a, b := n.Host("a"), n.Host("b")
	must(b.Listen(1))
	must(a.DialPooled(context.Background(), "b:1"))
	start := time.Now()
	arrivals = make(chan time.Duration, 1000)
	b.KeptConnections(1).Receive(func([]byte) { arrivals <- time.Since(start) })
	return func(text string) bool {
		return a.KeptConnections(1).Send("b:1", []byte(text), 10*time.Second)
	}, arrivals
}

func TestKeptPacketUnderFaults(t *testing.T) {
	partition := func(d time.Duration) func(*netsim.Network) {
		return func(n *netsim.Network) { time.AfterFunc(d, must(n.Partition([]string{"a"}, []string{"b"})).Heal) }
	}
	for name, c := range map[string]struct {
		fault   func(*netsim.Network) // while the packet is in flight
		arrives time.Duration         // 0: never
	}{
		"short partition":  {partition(3 * time.Second), 4 * time.Second},
		"long partition":   {partition(20 * time.Second), 0},
		"sender crashes":   {func(n *netsim.Network) { n.Host("a").Crash() }, time.Second},
		"receiver crashes": {func(n *netsim.Network) { n.Host("b").Crash() }, 0},
		"holds":            {func(n *netsim.Network) { n.HoldBack(func(string, string, int, netsim.Kind) bool { return true }) }, time.Second},
	} {
		inBubble(t, netsim.Config{Link: exactly(time.Second)}, func(n *netsim.Network) {
			send, arrivals := keptPair(n)
			assert.True(t, send("x"), name)
			c.fault(n)
			time.Sleep(time.Minute)
			assert.False(t, send("x"), "%s: the next packet needs a stream", name)
			arrivals <- 0
			assert.Equal(t, c.arrives, <-arrivals, name)
		})
	}
}

func TestKeptPacketsArriveOnceAndIndependently(t *testing.T) {
	link := exactly(time.Millisecond)
	link.Loss, link.Duplicate = 0.1, 0.5
	search := must(netsim.NewSearch([]byte("alice"), nil))
	inBubble(t, netsim.Config{Link: link, Taps: []netsim.Tap{search}}, func(n *netsim.Network) {
		send, arrivals := keptPair(n)
		for range 500 {
			assert.True(t, send("user alice"))
		}
		time.Sleep(2 * time.Millisecond)
		assert.InDelta(t, 450, len(arrivals), 25, "a lost packet delays no other")
		time.Sleep(time.Minute)
		assert.Len(t, arrivals, 500)
	})
	_, sightings := search.Found()
	assert.EqualValues(t, 500, sightings)
}

func TestIsolatedHostKeepsItsConnections(t *testing.T) {
	inBubble(t, netsim.Config{Link: exactly(time.Second)}, func(n *netsim.Network) {
		send, arrivals := keptPair(n)
		isolation := n.Host("b").Isolate()
		time.AfterFunc(5*time.Second, isolation.Heal)
		assert.True(t, send("x"), "it needs no new stream")

		began := time.Now()
		_, err := n.Host("added later").Dial(context.Background(), "b:81")
		assert.ErrorIs(t, err, syscall.ECONNREFUSED)
		assert.Equal(t, 7*time.Second, time.Since(began), "the dial waits for the healing")
		assert.Equal(t, 6*time.Second, <-arrivals)
	})
}

func TestIsolationLosesNoKeptPacket(t *testing.T) {
	pause := func(n *netsim.Network, host string) { time.AfterFunc(20*time.Second, n.Host(host).Isolate().Heal) }
	partition := func(n *netsim.Network) {
		time.AfterFunc(20*time.Second, must(n.Partition([]string{"a"}, []string{"b"})).Heal)
	}
	nothing := func(*netsim.Network) {}
	for _, row := range []struct {
		name          string
		before, after func(*netsim.Network) // before and after the packet is sent
		arrives       time.Duration         // 0: never
	}{
		{"the receiver's buffer keeps it", nothing, func(n *netsim.Network) { pause(n, "b") }, 21 * time.Second},
		{"it has left its sender", nothing, func(n *netsim.Network) { pause(n, "a") }, time.Second},
		{"its sender is paused already", func(n *netsim.Network) { pause(n, "a") }, nothing, 21 * time.Second},
		{"a partition still loses it", func(n *netsim.Network) { pause(n, "b") }, partition, 0},
	} {
		inBubble(t, netsim.Config{Link: exactly(time.Second)}, func(n *netsim.Network) {
			send, arrivals := keptPair(n)
			row.before(n)
			assert.True(t, send("x"), row.name)
			row.after(n)
			time.Sleep(time.Minute)
			arrivals <- 0
			assert.Equal(t, row.arrives, <-arrivals, row.name)
		})
	}
}

func TestPoolIsReadyInOneDirectionOnceNoDialWaits(t *testing.T) {
	inBubble(t, netsim.Config{Link: exactly(time.Second)}, func(n *netsim.Network) {
		a, b := n.Host("a"), n.Host("b")
		must(a.Listen(1))
		must(b.Listen(1))
		dial := func() { must(a.DialPooled(context.Background(), "b:1")) }
		assert.False(t, a.HasPooled(b, 1))

		time.AfterFunc(time.Second, dial)
		dial()
		assert.False(t, a.HasPooled(b, 1), "the second dial still waits")

		time.Sleep(2 * time.Second)
		assert.True(t, a.HasPooled(b, 1))
		assert.False(t, b.HasPooled(a, 1))
	})
}
