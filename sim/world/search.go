package world

import (
	"cmp"
	"errors"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// BeginSearch is [Cluster.Begin] for a search. Unlike a step, it may name a group that is
// created later. Its id is for [Cluster.Await] and [Cluster.Disconnect], not for expressions.
func (c *Cluster) BeginSearch(s scenario.Search) error {
	w, a := c.w, &scenario.Action{Search: &s}
	if w.Step(s.ID) != nil {
		return errors.New("the ID " + s.ID + " is already in use")
	}
	if s.Via == "" && w.file.Cluster.Coordinators > 0 {
		s.Via = "c1"
	}
	s.Size = cmp.Or(s.Size, new(scenario.DefaultSize))
	w.NameGroup(s.Group, false)
	return w.InDriver(func() error {
		wait, err := w.Send(a, cmp.Or(s.Via, "m1"))
		if err == nil {
			w.Clients.Go(func() { wait() })
		}
		return err
	})
}

// Disconnect breaks the connection of a search, if it is still in flight.
func (c *Cluster) Disconnect(id string) { c.w.Disconnect(id) }
