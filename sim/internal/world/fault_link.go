package world

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// link performs a scenario's "link" step, which partitions sets of nodes from each other or
// degrades the network between them.
func (w *world) link(l *scenario.Link, effect *observer.Effect) error {
	sides, err := w.sides(l.Sides)
	if err != nil {
		return err
	}
	fault := &linkFault{links: player.LinksBetween(sides, l.OneWay), values: w.local.linkFaults(&l.Network), stepValues: l.Network, effect: effect, areRemote: w.areRemote}
	if len(fault.links) == 0 {
		effect.Miss(player.EmptyRest)
	} else {
		effect.Miss("no message crossed these links while it was in force, or other faults overrode it")
	}
	return w.mode.network.link(w, l, sides, fault)
}

// link starts the fault of a scenario's "link" step on the simulated network. A loss rate of 1 is a
// partition, for which the network has a mechanism of its own.
func (simulatedNetwork) link(w *world, l *scenario.Link, sides [][]string, fault *linkFault) (err error) {
	text := "link " + fault.values.String()
	heal := func() {}
	if l.Loss == 1 {
		if text, heal, err = w.partition(l, sides); err != nil {
			return err
		}
	}
	w.linkStack.toggle(w.net, fault)
	w.player.StartFault(&player.Fault{Text: text, Type: linkFaultType(&l.Network, sides...), Link: true, Partition: l.Loss == 1, TextOmitsSides: l.Loss != 1, End: func() {
		w.linkStack.toggle(w.net, fault)
		heal()
	}}, &l.Lasting)
	return nil
}

// areRemote reports whether two nodes are in different clusters.
func (w *world) areRemote(a, b string) bool {
	one, other := w.member(a), w.member(b)
	return one != nil && other != nil && one.cluster != other.cluster
}

// linkFaultType describes the loss and latency in n for the invariant checks, which then tolerate
// late or lost messages. The description applies between the given sides (lists of node names), or
// between all nodes if there are none.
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

// partition blocks messages between the sides, each of which is a list of node names. If l.OneWay
// is set, it only blocks those from earlier sides to later ones. It returns a description for the
// event history, and the function that ends the partition.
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
			if len(partitions) > 1 {
				text += " and"
			}
			text += " " + c.String()
		}
	}
	return text, heal, nil
}

// sides returns the node names on each side of a network fault.
func (w *world) sides(sides []scenario.Side) ([][]string, error) {
	namesOf := func(members []*member) (names []string) {
		for _, m := range members {
			names = append(names, m.name)
		}
		return names
	}
	resolve := func(word string) ([]string, error) {
		members, err := w.resolveOnSide(word)
		return namesOf(members), err
	}
	return player.ResolveSides(w.file, sides, namesOf(w.everyMember()), resolve)
}

// resolveOnSide is [world.resolve] for a side of a network fault. There, "data" means the local data
// nodes, unless a remote cluster has that alias.
func (w *world) resolveOnSide(name string) (members []*member, err error) {
	if name != scenario.ViaData || w.remoteNamed(name) != nil {
		return w.resolve(name)
	}
	for _, m := range w.local.members.List() {
		if w.file.HasRole(m.name, cluster.Data) && w.member(m.name) == m { // A name that has joined twice counts once.
			members = append(members, m)
		}
	}
	return members, nil
}

// linkFaults returns the cluster's normal latency and its rates of lost, duplicated and reordered
// messages. Values that n sets replace the normal ones.
func (sc *scenarioCluster) linkFaults(n *scenario.Network) netsim.Faults {
	return overlay(overlay(netsim.Faults{}, sc.baseLinks()), n)
}

// overlay returns a copy of f in which every value that n sets (latency, loss, duplication or
// reordering) is replaced by that of n.
func overlay(f netsim.Faults, n *scenario.Network) netsim.Faults {
	if n.Latency != nil {
		f.Latency = &netsim.Range{Min: time.Duration(n.Latency.Min), Max: time.Duration(n.Latency.Max)}
	}
	f.Loss = cmp.Or(n.Loss, f.Loss)
	f.Duplicate = cmp.Or(n.Duplicate, f.Duplicate)
	f.Reorder = cmp.Or(n.Reorder, f.Reorder)
	return f
}

// linkFault sets the latency, loss, duplication or reordering of messages between some pairs of
// nodes. It normally comes from a scenario's "link" step. The permanent latency to and within a
// remote cluster is a linkFault too.
type linkFault struct {
	links      map[[2]string]bool // Each key is a pair of a sender and a receiver.
	values     netsim.Faults      // values is the cluster's normal link behavior, overridden by stepValues.
	stepValues scenario.Network   // stepValues has only the values that the scenario's step sets explicitly.
	effect     *observer.Effect
	areRemote  func(a, b string) bool // This is [world.areRemote], or nil if the fault is permanent.
}

// linkStack holds the network faults that are in force, oldest first. A link is the one-way path
// from one node to another. Where several faults apply to a link, each value, such as latency or
// loss, comes from the newest fault that sets it.
type linkStack struct {
	mu     sync.Mutex
	active player.InForce[linkFault]
	// traffic has each link's traffic as of the last time that a fault on it began or ended.
	traffic map[[2]string]netsim.Traffic
}

// toggle starts a network fault, or ends it if it is already in force. It then updates the affected
// links of the simulated network.
//
// Before that, it records which faults have had an effect, so that the run can warn about those
// that had none. The faults on a link had an effect if it has carried traffic since a fault on it
// last began or ended. Within a cluster, [netsim.Traffic.Polls] do not count, since nothing waits for
// their refusals. Between clusters, a search does.
func (s *linkStack) toggle(n *netsim.Network, fault *linkFault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.traffic == nil {
		s.traffic = map[[2]string]netsim.Traffic{}
	}
	for l := range fault.links {
		before, now := s.traffic[l], n.Traffic(l[0], l[1])
		pollsCount := fault.areRemote != nil && fault.areRemote(l[0], l[1])
		if now.Messages != before.Messages || (pollsCount && now.Polls != before.Polls) {
			s.markEffectiveLocked(l)
		}
		s.traffic[l] = now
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

// markEffectiveLocked is called when link l has carried traffic. It records which faults affected
// that traffic, so that the run does not warn that they did nothing. Every partition did. Any other
// fault did if it sets a value that no newer fault overrides, and no newer fault is a partition.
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

// applyLocked sets the latency, loss, duplication and reordering of link l in the network, by
// combining the faults in force on it. It skips partitions, which the network tracks itself.
func (s *linkStack) applyLocked(n *netsim.Network, l [2]string) error {
	var combined *netsim.Faults
	for _, fault := range s.active.List() {
		if fault.links[l] && fault.stepValues.Loss != 1 {
			if combined == nil {
				combined = &fault.values
			}
			combined = new(overlay(*combined, &fault.stepValues))
		}
	}
	if combined == nil {
		return n.ClearLink(l[0], l[1])
	}
	return n.SetLink(l[0], l[1], *combined)
}
