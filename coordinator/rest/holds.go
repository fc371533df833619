package rest

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
)

// checkHoldsAllowed returns an error unless the node was started with --allow-holds.
func (c *call) checkHoldsAllowed() error {
	if !c.config.AllowHolds {
		return cluster.Errorf(security, "steps can be held only on a node that was started with --allow-holds")
	}
	return nil
}

// step returns the probe step in the URL path. A step is a named place in the node's code, at which a
// hold can pause goroutines. It is an error if the step is unknown or the node lacks --allow-holds.
func (c *call) step() (probe.Step, error) {
	step := probe.Step(c.vars.get("step"))
	if err := c.checkHoldsAllowed(); err != nil {
		return "", err
	}
	if !slices.Contains(probe.Steps(), step) {
		return "", cluster.Errorf(cluster.ResourceNotFound, "unknown step [%s]: must be one of %v",
			shorten(string(step)), probe.Steps())
	}
	return step, nil
}

func (c *call) hold() error {
	step, err := c.step()
	if err != nil {
		return err
	}
	// Without a request body, filter stays zero, which pauses every goroutine that reaches the step.
	var filter probe.Filter
	if _, err := c.decodeOptional(&filter); err != nil {
		return err
	}
	if filter.Count < 0 {
		return invalidValue("count", mustBe("0 or more"), itoa(filter.Count))
	}
	if err := c.config.Holds.Hold(step, filter); err != nil {
		return cluster.Errorf(cluster.IllegalArgument, "%v", err)
	}
	return c.reply(acknowledged{true})
}

// release handles DELETE /_wlmsim/holds/{step}, which resumes the goroutines paused at a step. If the
// body has a filter, only the hold that was created with that filter is removed.
func (c *call) release() error {
	step, err := c.step()
	if err != nil {
		return err
	}
	var filter probe.Filter
	filtered, err := c.decodeOptional(&filter)
	if err != nil {
		return err
	}
	released := false
	if filtered {
		released = c.config.Holds.ReleaseOne(step, filter)
	} else {
		released = c.config.Holds.Release(step)
	}
	if !released {
		return notHeld(step)
	}
	return c.reply(acknowledged{true})
}

func notHeld(step probe.Step) error {
	return cluster.Errorf(cluster.ResourceNotFound, "step [%s] is not held", step)
}

func (c *call) getHold() error {
	step, err := c.step()
	if err != nil {
		return err
	}
	if !slices.Contains(c.config.Holds.Active(), step) {
		return notHeld(step)
	}
	return c.reply(c.heldStep(step))
}

func (c *call) listHolds() error {
	if err := c.checkHoldsAllowed(); err != nil {
		return err
	}
	held := []heldStep{}
	for _, step := range c.config.Holds.Active() {
		held = append(held, c.heldStep(step))
	}
	return c.reply(map[string]any{"holds": held})
}

// heldStep is the JSON for a probe step (a named place in the node's code) at which a client has asked to
// pause goroutines. Parked lists the goroutines that are paused there now.
type heldStep struct {
	Step   probe.Step     `json:"step"`
	Parked []parkedSearch `json:"parked"`
}

type parkedSearch struct {
	Group    string `json:"group,omitzero"`
	Search   string `json:"search,omitzero"`
	Listener string `json:"listener,omitzero"`
	Version  uint64 `json:"version,omitzero"`
}

func (c *call) heldStep(step probe.Step) heldStep {
	held := heldStep{Step: step}
	for _, p := range c.config.Holds.Parked(step) {
		held.Parked = append(held.Parked, parkedSearch{p.Group, p.Search, p.Listener, p.Version})
	}
	return held
}
