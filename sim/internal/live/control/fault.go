package control

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Fault is a partition, a slow link, the pause of one node, or a [Hold] on one node. It is immutable. The faults of
// one command share an ID.
type Fault struct {
	ID          string     `json:"id"`
	Description string     `json:"description"`
	Step        probe.Step `json:"step,omitempty"` // where a hold stops the node; empty for other faults
	// Notice is a clause that says when the cluster notices a pause or a partition. It is empty for other faults.
	Notice string `json:"notice,omitempty"`

	// inWords is how the log and the output of a command name the fault. It is separate from Description, which is
	// a short label that scripts may read.
	inWords string

	endsAt time.Time // zero if the fault lasts until a command ends it

	link *livenet.Fault // nil unless it affects links
	on   *member        // nil unless it affects one node
	hold *Hold          // nil unless the fault is a [Hold]

	heldGroup string // name of the group to which a hold is limited, or ""
}

// describeStart returns the line that announces the fault.
func (f *Fault) describeStart() string { return "fault " + f.ID + " started: " + f.withNotice() }

func (f *Fault) withNotice() string {
	if f.Notice == "" {
		return f.inWords
	}
	return f.inWords + "; " + f.Notice
}

func (f *Fault) isPause() bool { return f.on != nil && f.hold == nil }

// maxFaults bounds the active faults. Otherwise they would pile up under a script that never heals them.
const maxFaults = 1000

// beginFaults records faults under a new ID, and calls apply to put them in force. If apply fails, it ends them all
// again. They end by themselves after d, unless d is 0.
func (c *Controller) beginFaults(faults []*Fault, d scenario.Duration, apply func() error) (string, error) {
	all := slices.Concat(*c.faults.Load(), faults)
	if len(all) > maxFaults {
		return "", fmt.Errorf("at most %d faults can be active: heal some first", maxFaults)
	}
	c.lastID++
	id := "f" + strconv.Itoa(c.lastID)
	for _, f := range faults {
		f.ID = id
		if d > 0 {
			f.endsAt = time.Now().Add(time.Duration(d))
		}
	}
	c.faults.Store(&all)
	for _, f := range faults {
		step := f.action()
		step.Lasting().For = d
		c.reportBegin(f, step)
		c.history.beginSpan(f, f.Description)
		c.logf("%s", f.describeStart())
	}
	if err := apply(); err != nil {
		return "", errors.Join(err, c.endFaults(id))
	}
	return id, nil
}

func (c *Controller) forgetFaults(selected func(*Fault) bool) {
	before := *c.faults.Load()
	c.faults.Store(new(slices.DeleteFunc(slices.Clone(before), selected)))
	for _, f := range before {
		if selected(f) {
			c.reportEnd(f)
			if f.isPause() {
				c.resumeMember(f.on)
			}
			c.history.endSpan(f)
			c.logf("fault %s ended: %s", f.ID, f.inWords)
		}
	}
}

func (c *Controller) dropFaultsOf(m *member) {
	c.forgetFaults(func(f *Fault) bool { return f.on == m })
}

func (c *Controller) endFaults(id string) (err error) {
	for _, f := range *c.faults.Load() {
		if f.ID == id && f.hold != nil {
			err = errors.Join(err, c.callAll([]*member{f.on}, func(*member) Call { return Call{Release: f.hold} }))
		}
	}
	c.forgetFaults(func(f *Fault) bool { return f.ID == id })
	return errors.Join(err, c.sendLinks())
}

// heal ends the fault with the request's ID. Without an ID, it ends all faults, and also releases the holds that
// clients have put on the nodes directly.
func (c *Controller) heal(r Request) (string, error) {
	if r.ID == "" {
		c.forgetFaults(func(*Fault) bool { return true })
		err := errors.Join(c.sendLinks(), c.callAll(c.members, func(*member) Call { return Call{ReleaseAll: true} }))
		if down := c.down(); err == nil && down != "" {
			err = warning("heal restarts no node; down: " + down)
		}
		return "", err
	}

	var active []string
	for _, f := range *c.faults.Load() {
		if !slices.Contains(active, f.ID) {
			active = append(active, f.ID)
		}
	}
	if active == nil {
		return "", Invalid("no active fault has ID %.40q: the cluster has no active faults", r.ID)
	}
	if !slices.Contains(active, r.ID) {
		return "", Invalid("no active fault has ID %.40q: want one of %s", r.ID, strings.Join(active, ", "))
	}
	return "", c.endFaults(r.ID)
}

// holdStep executes the command hold. It corresponds to a scenario's delay step without the key by: the nodes wait
// at the named step until the fault ends.
func (c *Controller) holdStep(r Request) (string, error) {
	hold, err := c.holdOf(r)
	if err != nil {
		return "", err
	}
	members, err := c.resolve(r.Node)
	if err != nil {
		return "", err
	}

	var faults []*Fault
	for _, m := range running(members) {
		sameHold := func(f *Fault) bool { return f.on == m && f.hold != nil && *f.hold == *hold }
		if slices.ContainsFunc(*c.faults.Load(), sameHold) {
			return "", fmt.Errorf("node %s is already held at %s", m.Name, r.Step)
		}
		where := string(r.Step)
		if r.Group != "" {
			where += fmt.Sprintf(" for group %q", r.Group)
		}
		faults = append(faults, &Fault{
			Description: fmt.Sprintf("hold %s at %s", m.Name, where),
			inWords:     fmt.Sprintf("a hold that makes %s wait at this point in the node's code: %s", m.Name, where),
			Step:        hold.Step, hold: hold, on: m, heldGroup: r.Group,
		})
	}
	if faults == nil {
		return "", fmt.Errorf("cannot hold %s: not running", r.Node)
	}

	holdAll := func() error { return c.callAll(members, func(*member) Call { return Call{Hold: hold} }) }
	id, err := c.beginFaults(faults, r.For, holdAll)
	if err == nil && len(faults) < len(members) {
		err = warning("not held, because they are down: " + c.down())
	}
	return id, err
}

func (c *Controller) holdOf(r Request) (*Hold, error) {
	hold := &Hold{Step: r.Step}
	switch {
	case r.Step == scenario.DiskWrites, r.Step == scenario.GossipReceived, r.Step == scenario.ShardSearches:
		return nil, Invalid("%s is not a named step, so a node cannot be held there: put a delay step in a scenario, and use wlmsim run --live",
			r.Step)
	case r.Step.About() == "":
		return nil, Invalid("unknown step %.40q: want one listed by wlmsim steps, such as applier.published", r.Step)
	case r.Group == "":
		return hold, nil
	case strings.HasPrefix(string(r.Step), "applier.") || strings.HasPrefix(string(r.Step), "cluster."):
		return nil, Invalid("step %s applies to the whole cluster state: omit the group", r.Step)
	}
	group, err := c.Status(c.ctx).Group(r.Group)
	if err != nil {
		return nil, err
	}
	hold.Filter.Group = group.ID
	return hold, nil
}
