package player

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// links carry the requests of steps. Those to one node arrive in order, at different times.
type links struct {
	seed    splitmix.Stream
	latency scenario.Range

	mu sync.Mutex
	to map[string]link
}

type link struct {
	sent uint64
	last time.Time // arrival of the last message
}

// send returns when a message that is sent now arrives, and how long its response travels.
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

// exchange is the timing of a request and its response.
type exchange struct {
	sent, arrival time.Time
	back          time.Duration
	node          string
}

func (p *Player) newExchange(n Node) exchange {
	x := exchange{sent: time.Now(), arrival: time.Now(), node: n.Name()}
	if !p.script.explored {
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
