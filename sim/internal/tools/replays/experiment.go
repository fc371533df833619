package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

const (
	rounds        = 3 // Each round injects a fault. All but the first also update the limit.
	steadyClients = 6
)

// experiment is a cluster and its clients. Only one goroutine draws from random, so that the same seed gives the
// same experiment.
type experiment struct {
	*cluster
	clients
	random *rand.Rand
	bursty bool

	// down is true for each node that is down. The clients avoid such a node, as a load balancer with health
	// checks would.
	down    [3]atomic.Bool
	over    atomic.Bool
	traffic sync.WaitGroup
}

// record runs the experiment that a seed generates, on a live cluster that records it as a scenario file at path.
// It returns the clients' counts of their responses.
func record(o options, seed uint64, path string) (counts, error) {
	c, err := startCluster(o, path)
	if err != nil {
		return nil, err
	}
	e := &experiment{cluster: c, random: rand.New(rand.NewPCG(seed, 0)), bursty: seed%2 == 1}
	e.seen = counts{}

	err = e.run(o.shared)
	e.over.Store(true)
	e.traffic.Wait()
	time.Sleep(200 * time.Millisecond) // Give the nodes time to notice the last disconnects.
	return e.seen, errors.Join(err, c.stop())
}

func (e *experiment) run(shared bool) error {
	more := pick(e.random, "", `, "by": "username"`)
	if shared {
		more = `, "by": "username", "shared_limit": 2`
	}
	if err := e.createGroup(e.Nodes[0].URL, fmt.Sprintf(`"node_limit": %d%s`, 1+e.random.IntN(3), more)); err != nil {
		return err
	}
	if !e.bursty {
		e.startSteadyClients()
	}

	for round := range rounds {
		e.passTime()
		if err := e.injectFault(round > 0); err != nil {
			return err
		}
	}
	e.passTime()
	return nil
}

// injectFault injects a fault into a random node for about two seconds. If withUpdate is set, the limit is changed
// halfway through, and that update may have to wait for the fault to end.
func (e *experiment) injectFault(withUpdate bool) error {
	node := e.random.IntN(len(e.Nodes))
	fault, cure := pick(e.random, "kill", "stop", "pause", "partition", "slow --latency 50ms", "hold"), "heal"
	if fault == "kill" || fault == "stop" {
		cure = "start all"
		e.down[node].Store(true)
		defer e.down[node].Store(false)
	}
	if err := e.ctl("%s %s", fault, e.Nodes[node].Name); err != nil {
		return err
	}
	e.passTime()

	var updating sync.WaitGroup
	var updateErr error
	if withUpdate {
		limit := 1 + e.random.IntN(4)
		updating.Go(func() { updateErr = e.ctl("limit g %d", limit) })
	}
	e.passTime()

	err := e.ctl("%s", cure)
	updating.Wait()
	return errors.Join(err, updateErr)
}

// passTime waits for about a second, with a burst in the middle if the experiment has bursts.
func (e *experiment) passTime() {
	time.Sleep(e.milliseconds(300, 800))
	if e.bursty {
		url := e.urlNear(e.random.IntN(len(e.Nodes)))
		s := search{user: pick(e.random, "alice", "bob"), takes: e.milliseconds(300, 1500)}
		for range 3 + e.random.IntN(10) {
			e.traffic.Go(func() { e.send(url, s) })
		}
	}
	time.Sleep(e.milliseconds(300, 800))
}

// startSteadyClients starts clients that each wait for a response, and think, before their next search. The first
// client's searches need longer than its timeout. The second client's searches time out if a fault makes them take
// over a second.
func (e *experiment) startSteadyClients() {
	for i := range steadyClients {
		s := search{user: pick(e.random, "alice", "bob"), takes: pick(e.random, 0, e.milliseconds(30, 200))}
		switch i {
		case 0:
			s.takes, s.timeout = 2*time.Second, e.milliseconds(100, 400)
		case 1:
			s.timeout = time.Second
		}
		node, think := e.random.IntN(len(e.Nodes)), e.milliseconds(30, 150)
		e.traffic.Go(func() {
			for !e.over.Load() {
				e.send(e.urlNear(node), s)
				time.Sleep(think)
			}
		})
	}
}

// urlNear returns the URL of a node, or of the next one if it is down.
func (e *experiment) urlNear(node int) string {
	if e.down[node].Load() {
		node = (node + 1) % len(e.Nodes)
	}
	return e.Nodes[node].URL
}

func (e *experiment) milliseconds(least, most int) time.Duration {
	return time.Duration(least+e.random.IntN(most-least)) * time.Millisecond
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
