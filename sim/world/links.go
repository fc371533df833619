package world

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// link plays a link step, which partitions groups of nodes from each other or degrades the network
// between them.
func (w *world) link(l *scenario.Link, effect *player.Effect) error {
	sides, err := w.sides(l.Sides)
	if err != nil {
		return err
	}
	fault := &linkFault{links: linksBetween(sides, l.OneWay), values: w.linkFaults(&l.Network), stepValues: l.Network, effect: effect, outage: w.outage}
	if len(fault.links) == 0 {
		effect.Miss("rest is empty, since every node is on another side")
	} else {
		effect.Miss("no message crossed these links between running nodes while it was in force, or other faults overrode it")
	}
	return w.mode.network.link(w, l, sides, fault)
}

// link treats a loss of 1 as a partition, which the simulated network implements apart from the
// other link faults.
func (simulatedNetwork) link(w *world, l *scenario.Link, sides [][]string, fault *linkFault) (err error) {
	text, heal := "link "+fault.values.String(), func() {}
	if l.Loss == 1 {
		if text, heal, err = w.partition(l, sides); err != nil {
			return err
		}
	}
	w.linkStack.toggle(w.net, fault)
	w.StartFault(&player.Fault{Text: text, Type: linkFaultType(&l.Network, sides...), Link: true, End: func() {
		w.linkStack.toggle(w.net, fault)
		heal()
	}}, &l.Lasting)
	return nil
}

// outage returns 0 if a node is running, and otherwise the number of its ended incarnations. If two
// calls return the same number above 0, the node was down for the whole time between them.
func (w *world) outage(node string) int {
	if m := w.member(node); m != nil && m.current.Load() == nil {
		return len(m.all())
	}
	return 0
}

// linksBetween returns every pair of a sender and a receiver that are on different sides. If oneWay
// is true, the sender's side must come before the receiver's.
func linksBetween(sides [][]string, oneWay bool) map[[2]string]bool {
	links := map[[2]string]bool{}
	for i, a := range sides {
		for j, b := range sides {
			if i == j || oneWay && j < i {
				continue
			}
			for _, from := range a {
				for _, to := range b {
					links[[2]string{from, to}] = true
				}
			}
		}
	}
	return links
}

// linkFaultType describes a network's loss and latency in the form that the checks read. The
// description applies between the given sides, or between all nodes if there are none.
func linkFaultType(n *scenario.Network, sides ...[]string) history.Fault {
	f := history.Fault{Kind: history.LinkChange, Nodes: history.SidesOf(sides...)}
	if n.Loss > 0 {
		f.Kind = history.LinkLoss
	}
	if n.Latency != nil {
		f.Latency = time.Duration(n.Latency.Max)
	}
	return f
}

// partition blocks all messages between the sides. It returns a description for the history, and
// the function that ends the partition.
func (w *world) partition(l *scenario.Link, sides [][]string) (text string, heal func(), err error) {
	var partitions []*netsim.Cut
	heal = func() {
		for _, c := range partitions {
			c.Heal()
		}
	}
	text = "partition"
	for i, a := range sides {
		for _, b := range sides[i+1:] {
			partition := w.net.Partition
			if l.OneWay {
				partition = w.net.PartitionOneWay
			}
			c, err := partition(a, b)
			if err != nil {
				heal()
				return "", nil, err
			}
			partitions = append(partitions, c)
			text += " " + c.String()
		}
	}
	return text, heal, nil
}

// sides returns the names of the nodes on each side of a link step. It resolves words such as
// leader as of now, and rest last, since that stands for all nodes on no other side.
func (w *world) sides(sides []scenario.Side) ([][]string, error) {
	var named []string
	lists := make([][]string, len(sides))
	for i, s := range sides {
		names := s.Nodes
		if s.Word != "" && s.Word != scenario.Rest {
			names = []string{s.Word}
		}
		for _, name := range names {
			m, err := w.resolve(name)
			if err != nil {
				return nil, err
			}
			if slices.Contains(named, m[0].name) {
				return nil, errors.New(m[0].name + " is currently the leader, so it is on two sides")
			}
			for _, member := range m {
				named = append(named, member.name)
				lists[i] = append(lists[i], member.name)
			}
		}
	}
	for i, s := range sides {
		if s.Word != scenario.Rest {
			continue
		}
		for _, m := range w.everyMember() {
			if !slices.Contains(named, m.name) && !slices.Contains(lists[i], m.name) {
				lists[i] = append(lists[i], m.name)
			}
		}
	}
	return lists, nil
}

// linkFaults returns the cluster's usual latency and fault rates, overridden by those that n sets.
func (w *world) linkFaults(n *scenario.Network) netsim.Faults {
	return overlay(overlay(netsim.Faults{}, w.baseLinks()), n)
}

// overlay returns f with its latency and fault rates replaced by those that n sets.
func overlay(f netsim.Faults, n *scenario.Network) netsim.Faults {
	if n.Latency != nil {
		f.Latency = &netsim.Range{Min: time.Duration(n.Latency.Min), Max: time.Duration(n.Latency.Max)}
	}
	f.Loss, f.Duplicate, f.Reorder = cmp.Or(n.Loss, f.Loss), cmp.Or(n.Duplicate, f.Duplicate), cmp.Or(n.Reorder, f.Reorder)
	return f
}

// linkFault sets the latency and the fault rates of some links. It normally comes from a link step.
// The permanent latency to and within a remote cluster is a linkFault too.
type linkFault struct {
	links      map[[2]string]bool // Each key is a pair of a sender and a receiver.
	values     netsim.Faults      // The links have these values if no other fault applies to them.
	stepValues scenario.Network   // The step itself sets only these values.
	effect     *player.Effect
	outage     func(node string) int // outage is [world.outage] for a step's fault, and otherwise nil.
}

// linkStack holds the link faults that are in force, oldest first. Where several apply to a link,
// each value, such as latency or loss, comes from the newest fault that sets it.
type linkStack struct {
	mu      sync.Mutex
	active  player.InForce[linkFault]
	traffic map[[2]string]uint64 // Each link had carried this much traffic when its faults last changed.
	outages map[[2]string][2]int // outages is what [world.outage] returned for both ends of each link at that time.
}

// toggle adds a fault to the stack, or removes it if it is already there, and updates its links.
//
// Before that, it notes which faults have had an effect, so that the run can warn about those that
// had none. The faults on a link were effective if it has carried traffic since its last change.
// Traffic does not count if one end was down for all that time, since it would have been lost
// anyway.
func (s *linkStack) toggle(n *netsim.Network, fault *linkFault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.traffic == nil {
		s.traffic, s.outages = map[[2]string]uint64{}, map[[2]string][2]int{}
	}
	for l := range fault.links {
		traffic, outage := n.Traffic(l[0], l[1]), [2]int{}
		if fault.outage != nil {
			outage = [2]int{fault.outage(l[0]), fault.outage(l[1])}
		}
		stayedDown := func(end int) bool { return outage[end] > 0 && outage[end] == s.outages[l][end] }
		if traffic != s.traffic[l] && !stayedDown(0) && !stayedDown(1) {
			s.markEffectiveLocked(l)
		}
		s.traffic[l], s.outages[l] = traffic, outage
	}
	if !s.active.Remove(fault) {
		s.active.Add(fault)
	}
	for l := range fault.links {
		if err := s.applyLocked(n, l); err != nil { // This cannot fail, because the file's names and rates were validated.
			panic(err)
		}
	}
}

// markEffectiveLocked marks the faults that currently shape a link as effective. A partition always
// does. Another fault does if it sets a value that no newer fault overrides, and no newer partition
// hides it.
func (s *linkStack) markEffectiveLocked(l [2]string) {
	var newer netsim.Faults
	for _, fault := range slices.Backward(s.active.List()) {
		if !fault.links[l] {
			continue
		}
		decides := fault.stepValues.Latency != nil && newer.Latency == nil || fault.stepValues.Loss > 0 && newer.Loss == 0 ||
			fault.stepValues.Duplicate > 0 && newer.Duplicate == 0 || fault.stepValues.Reorder > 0 && newer.Reorder == 0
		if fault.stepValues.Loss == 1 || decides && newer.Loss != 1 {
			fault.effect.Hit()
		}
		newer = overlay(newer, &fault.stepValues)
	}
}

// applyLocked gives a link the combined values of its faults. It skips partitions, which the
// network tracks itself.
func (s *linkStack) applyLocked(n *netsim.Network, l [2]string) error {
	var combined *netsim.Faults
	for _, fault := range s.active.List() {
		if fault.links[l] && fault.stepValues.Loss != 1 {
			combined = new(overlay(*cmp.Or(combined, &fault.values), &fault.stepValues))
		}
	}
	if combined == nil {
		return n.ClearLink(l[0], l[1])
	}
	return n.SetLink(l[0], l[1], *combined)
}
