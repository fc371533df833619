package netsim_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/sim/netsim"
)

// Host a has dialed b and has sent it a packet, which is in flight when the fault begins. Host c has no connection.
func TestBreakIsReportedToTheEndsOfItsConnection(t *testing.T) {
	partition := func(n *netsim.Network, d time.Duration) {
		time.AfterFunc(d, must(n.Partition([]string{"a"}, []string{"b", "c"})).Heal)
	}
	for _, row := range []struct {
		name  string
		fault func(*netsim.Network)
		want  []string
	}{
		{"the dialer crashes", func(n *netsim.Network) { n.Host("a").Crash() }, []string{"b hears of a at 1s"}},
		{"the server crashes", func(n *netsim.Network) { n.Host("b").Crash() }, []string{"a hears of b at 1s"}},
		{"a short partition", func(n *netsim.Network) { partition(n, 3*time.Second) }, nil},
		{"a short pause", func(n *netsim.Network) { time.AfterFunc(3*time.Second, n.Host("b").Isolate().Heal) }, nil},
		{"a long partition", func(n *netsim.Network) { partition(n, 20*time.Second) },
			[]string{"b hears of a at 21s", "a hears of b at 21s"}},
		{"a partition delays the news of a crash", func(n *netsim.Network) {
			n.Host("b").Crash()
			partition(n, 5*time.Second)
		}, []string{"a hears of b at 6s"}},
		{"a crash during a partition", func(n *netsim.Network) {
			partition(n, 5*time.Second)
			n.Host("a").Crash()
		}, []string{"b hears of a at 6s"}},
		{"a stream's server gives up during a partition", func(n *netsim.Network) {
			conn := must(n.Host("c").DialPooled(context.Background(), "a:1"))
			partition(n, 5*time.Second)
			must(conn.Write([]byte("x")))
			conn.Close()
		}, []string{"a hears of c at 8s", "c hears of a at 8s"}},
	} {
		inBubble(t, netsim.Config{Link: exactly(time.Second)}, func(n *netsim.Network) {
			send, _ := keptPair(n)
			must(n.Host("c").Listen(1))
			impatient := must(n.Host("a").Listen(1))
			go func() {
				if conn, err := impatient.Accept(); err == nil {
					time.Sleep(3 * time.Second)
					conn.Close()
				}
			}()
			var start time.Time
			reports := make(chan string, 10)
			names := map[string]string{}
			for _, name := range []string{"a", "b", "c"} {
				names[n.Host(name).Address(1)] = name
				n.Host(name).KeptConnections(1).OnBreak(func(address string) {
					reports <- fmt.Sprintf("%s hears of %s at %v", name, names[address], time.Since(start).Round(time.Second))
				})
			}
			must(n.Host("a").Dial(context.Background(), "b:1"))
			start = time.Now()
			assert.True(t, send("x"), row.name)
			row.fault(n)
			time.Sleep(time.Minute)
			var got []string
			for len(reports) > 0 {
				got = append(got, <-reports)
			}
			assert.ElementsMatch(t, row.want, got, row.name)
		})
	}
}
