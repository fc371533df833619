package main

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// experiment carries out a [plan] on a live cluster.
type experiment struct {
	*cluster
	clients
	began time.Time

	// down is true for each node that is down. The clients avoid such a node, as a load balancer with health
	// checks would.
	down    [nodes]atomic.Bool
	over    atomic.Bool
	traffic sync.WaitGroup
}

// runLive carries out a plan, and then stops the cluster. It returns the clients' counts of their responses.
func runLive(c *cluster, p plan) (counts, error) {
	e := &experiment{cluster: c}
	e.seen = counts{}

	err := e.run(p)
	e.over.Store(true)
	e.traffic.Wait()
	time.Sleep(200 * time.Millisecond) // Give the nodes time to notice the last disconnects.
	return e.seen, errors.Join(err, c.stop())
}

func (e *experiment) run(p plan) error {
	if err := e.putGroup(e.Nodes[0].URL, p.limits); err != nil {
		return err
	}
	e.began = time.Now()

	e.traffic.Go(func() { e.sendArrivals(p.arrivals) })
	for _, client := range p.steady {
		e.traffic.Go(func() {
			for !e.over.Load() {
				e.send(e.urlNear(client.node), client.search)
				time.Sleep(client.think)
			}
		})
	}

	for _, r := range p.rounds {
		if err := e.injectFault(r); err != nil {
			return err
		}
	}
	e.sleepUntil(p.end)
	return nil
}

func (e *experiment) sendArrivals(arrivals []arrival) {
	for _, a := range arrivals {
		e.sleepUntil(a.at)
		e.traffic.Go(func() { e.send(e.urlNear(a.node), a.search) })
	}
}

func (e *experiment) injectFault(r round) error {
	e.sleepUntil(r.faultAt)
	node, cure := r.target(e.groupID), "heal"
	if r.stopsNode() {
		cure = "start all"
		e.down[node].Store(true)
		defer e.down[node].Store(false)
	}
	if err := e.ctl("%s %s", r.fault, e.Nodes[node].Name); err != nil {
		return err
	}

	var updating sync.WaitGroup
	var updateErr error
	if r.nodeLimit > 0 {
		e.sleepUntil(r.updateAt)
		updating.Go(func() { updateErr = e.ctl("limit g %d", r.nodeLimit) })
	}

	e.sleepUntil(r.cureAt)
	err := e.ctl("%s", cure)
	updating.Wait()
	return errors.Join(err, updateErr)
}

func (e *experiment) sleepUntil(t time.Duration) { time.Sleep(t - time.Since(e.began)) }

// urlNear returns the URL of a node, or of the next one if it is down.
func (e *experiment) urlNear(node int) string {
	if e.down[node].Load() {
		node = (node + 1) % nodes
	}
	return e.Nodes[node].URL
}
