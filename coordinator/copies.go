package coordinator

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/wire"
)

// Copies chooses among the copies of a shard by what a coordinator has seen of their nodes:
// OpenSearch's adaptive replica selection. The zero value has seen nothing.
type Copies struct {
	mu    sync.Mutex
	nodes map[string]*seen
	turn  int // so that equal copies take turns
}

// seen is what a coordinator has seen of a data node, as moving averages.
type seen struct {
	known    bool    // a request was answered
	pending  int     // shards without an answer
	planned  int     // those and the ones that Order has just chosen
	queue    float64 // number of waiting tasks
	response float64 // milliseconds
	service  float64 // milliseconds of a task
}

func (n *seen) add(queue, response, service float64) {
	if !n.known {
		n.known, n.queue, n.response = true, queue, response
	}
	n.queue += averageWeight * (queue - n.queue)
	n.response += averageWeight * (response - n.response)
	n.service = service
}

// averageWeight is the weight of the last answer in a moving average.
const averageWeight = 0.3

// rank is OpenSearch's formula. Lower is better, and a node that was never asked is best.
func (n *seen) rank(nodes int) float64 {
	if !n.known {
		return math.Inf(-1)
	}
	service, queue := max(n.service, 0.001), 1+float64(max(1, n.planned)*nodes)+math.Floor(n.queue)
	return n.response - 1/service + queue*queue*queue/service
}

// Pending adds to the number of shards for which a node is being asked.
func (c *Copies) Pending(node string, shards int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodeLocked(node).pending += shards
}

// Answered records that a node has searched a shard. A refusal must not be recorded: it comes at
// once, and would make the node look fast.
func (c *Copies) Answered(node string, took time.Duration, answer *wire.SearchAnswer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodeLocked(node).add(float64(answer.Queue), milliseconds(took), milliseconds(answer.Average))
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func (c *Copies) nodeLocked(name string) *seen {
	n := c.nodes[name]
	if n == nil {
		n = &seen{}
		if c.nodes == nil {
			c.nodes = map[string]*seen{}
		}
		c.nodes[name] = n
	}
	return n
}

// Order sorts the nodes with a copy of each shard of a search, best first.
func (c *Copies) Order(shards []PlacedCopies) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := 0
	for _, n := range c.nodes {
		n.planned = n.pending
		if n.known {
			known++
		}
	}
	for _, s := range shards {
		if len(s.Nodes) == 1 {
			continue
		}
		c.turn++
		rotate(s.Nodes, c.turn)
		slices.SortStableFunc(s.Nodes, func(a, b string) int { return cmp.Compare(c.nodeLocked(a).rank(known), c.nodeLocked(b).rank(known)) })
		c.favourLocked(s.Nodes)
		c.nodeLocked(s.Nodes[0]).planned++
	}
}

// favourLocked moves what is known of the other nodes towards the chosen one. Without
// it a node that was slow once would never be asked again.
func (c *Copies) favourLocked(nodes []string) {
	best := *c.nodeLocked(nodes[0])
	if !best.known {
		return
	}
	for _, name := range nodes[1:] {
		if n := c.nodeLocked(name); n.known {
			n.add(math.Floor((math.Floor(best.queue)+math.Floor(n.queue))/2), (best.response+n.response)/2, (best.service+n.service)/2)
		}
	}
}

// rotate moves the first n elements of a list to its end.
func rotate[T any](list []T, n int) {
	n %= len(list)
	slices.Reverse(list[:n])
	slices.Reverse(list[n:])
	slices.Reverse(list)
}
