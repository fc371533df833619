package player

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// links simulates the network latency between the clients of scenario steps and the nodes. Requests to
// the same node arrive in the order in which they were sent, and never at the same instant.
type links struct {
	seed    splitmix.Stream
	latency scenario.Range

	mu sync.Mutex
	to map[string]link
}

type link struct {
	sent uint64
	last time.Time // The latest request to this node arrives at this time.
}

// send generates the latencies of a request that is sent to a node now. It returns when the request
// arrives, and how long the response will take to travel back.
func (l *links) send(node string) (arrival time.Time, back time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.to[node]
	source := l.seed.Named(node).At(before.sent + 1).Source()
	arrival = time.Now().Add(load.Between(source, l.latency))
	if !arrival.After(before.last) {
		arrival = before.last.Add(1)
	}
	l.to[node] = link{before.sent + 1, arrival}
	return arrival, load.Between(source, l.latency)
}

// exchange holds the network timing of one request: when it was sent, when it arrives at its node, and
// how long the response takes to travel back.
type exchange struct {
	sent, arrival time.Time
	back          time.Duration
	node          string
}

func (p *Player) newExchange(n Node) exchange {
	x := exchange{sent: time.Now(), arrival: time.Now(), node: n.Name()}
	if !p.script.Explored {
		x.arrival, x.back = p.links.send(x.node)
	}
	return x
}

// deliver waits until the request arrives, calls serve, and waits until the response is back.
func (x exchange) deliver(serve func() scenario.Answer) scenario.Answer {
	time.Sleep(time.Until(x.arrival))
	answer := serve()
	time.Sleep(x.back)
	answer.Node, answer.Took = x.node, time.Since(x.sent)
	return answer
}
