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

// link changes the links between the sides, or cuts them.
func (w *world) link(l *scenario.Link, effect *player.Effect) error {
	sides, err := w.sides(l.Sides)
	if err != nil {
		return err
	}
	one := &linkFault{links: linksBetween(sides, l.OneWay), faults: w.linkFaults(&l.Network), own: l.Network, effect: effect, outage: w.outage}
	if len(one.links) == 0 {
		effect.Miss("rest is empty, since every node is on another side")
	} else {
		effect.Miss("no message crossed these links between running nodes while it was in force, or other faults overrode it")
	}
	return w.mode.network.link(w, l, sides, one)
}

func (simulatedNetwork) link(w *world, l *scenario.Link, sides [][]string, one *linkFault) (err error) {
	text, heal := "link "+one.faults.String(), func() {}
	if l.Loss == 1 {
		if text, heal, err = w.cut(l, sides); err != nil {
			return err
		}
	}
	w.linkStack.toggle(w.net, one)
	w.StartFault(&player.Fault{Text: text, Type: linkType(&l.Network, sides...), Link: true, End: func() {
		w.linkStack.toggle(w.net, one)
		heal()
	}}, &l.Lasting)
	return nil
}

// outage identifies the time for which a node has been down, by the number of its starts. It
// returns 0 for a running node.
func (w *world) outage(node string) int {
	if m := w.member(node); m != nil && m.current.Load() == nil {
		return len(m.all())
	}
	return 0
}

// linksBetween returns the pairs of sender and receiver on different sides.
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

// linkType returns the fault that a network is between sides, or without them between all nodes.
func linkType(n *scenario.Network, sides ...[]string) history.Fault {
	f := history.Fault{Kind: history.LinkChange, Nodes: history.SidesOf(sides...)}
	if n.Loss > 0 {
		f.Kind = history.LinkLoss
	}
	if n.Latency != nil {
		f.Latency = time.Duration(n.Latency.Max)
	}
	return f
}

// cut cuts the links between the sides, and describes that for the history.
func (w *world) cut(l *scenario.Link, sides [][]string) (text string, heal func(), err error) {
	var cuts []*netsim.Cut
	heal = func() {
		for _, c := range cuts {
			c.Heal()
		}
	}
	text = "partition"
	for i, a := range sides {
		for _, b := range sides[i+1:] {
			cut := w.net.Partition
			if l.OneWay {
				cut = w.net.PartitionOneWay
			}
			c, err := cut(a, b)
			if err != nil {
				heal()
				return "", nil, err
			}
			cuts = append(cuts, c)
			text += " " + c.String()
		}
	}
	return text, heal, nil
}

// sides returns the nodes of each side.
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
			for _, one := range m {
				named = append(named, one.name)
				lists[i] = append(lists[i], one.name)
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

// linkFaults returns the faults of the cluster's network, with those that n sets replaced.
func (w *world) linkFaults(n *scenario.Network) netsim.Faults {
	return overlay(overlay(netsim.Faults{}, w.baseLinks()), n)
}

// overlay returns f with the values that n sets.
func overlay(f netsim.Faults, n *scenario.Network) netsim.Faults {
	if n.Latency != nil {
		f.Latency = &netsim.Range{Min: time.Duration(n.Latency.Min), Max: time.Duration(n.Latency.Max)}
	}
	f.Loss, f.Duplicate, f.Reorder = cmp.Or(n.Loss, f.Loss), cmp.Or(n.Duplicate, f.Duplicate), cmp.Or(n.Reorder, f.Reorder)
	return f
}

// linkFault is a step's fault, or the usual state of the links to and within a remote cluster.
type linkFault struct {
	links  map[[2]string]bool
	faults netsim.Faults    // of its links if it is the only one
	own    scenario.Network // what its step sets
	effect *player.Effect
	outage func(node string) int // see [world.outage]; nil unless it is a step's
}

// linkStack has the link faults in force, oldest first. They combine key by key, and the newest wins.
type linkStack struct {
	mu      sync.Mutex
	active  player.InForce[linkFault]
	traffic map[[2]string]uint64 // of each link at its last change
	outages map[[2]string][2]int // of each link's ends at that time
}

// toggle adds a fault to the stack, or removes it if it is there.
func (s *linkStack) toggle(n *netsim.Network, one *linkFault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.traffic == nil {
		s.traffic, s.outages = map[[2]string]uint64{}, map[[2]string][2]int{}
	}
	for l := range one.links {
		traffic, outage := n.Traffic(l[0], l[1]), [2]int{}
		if one.outage != nil {
			outage = [2]int{one.outage(l[0]), one.outage(l[1])}
		}
		stayedDown := func(end int) bool { return outage[end] > 0 && outage[end] == s.outages[l][end] }
		if traffic != s.traffic[l] && !stayedDown(0) && !stayedDown(1) {
			s.hitLocked(l)
		}
		s.traffic[l], s.outages[l] = traffic, outage
	}
	if !s.active.Remove(one) {
		s.active.Add(one)
	}
	for l := range one.links {
		if err := s.applyLocked(n, l); err != nil { // the names and shares are valid: the file was checked
			panic(err)
		}
	}
}

// hitLocked records a hit of each fault that sets a value of a link which no newer one replaces.
func (s *linkStack) hitLocked(l [2]string) {
	var newer netsim.Faults
	for _, o := range slices.Backward(s.active.List()) {
		if !o.links[l] {
			continue
		}
		decides := o.own.Latency != nil && newer.Latency == nil || o.own.Loss > 0 && newer.Loss == 0 ||
			o.own.Duplicate > 0 && newer.Duplicate == 0 || o.own.Reorder > 0 && newer.Reorder == 0
		if o.own.Loss == 1 || decides && newer.Loss != 1 {
			o.effect.Hit()
		}
		newer = overlay(newer, &o.own)
	}
}

// applyLocked sets a link to the combination of its faults. The network keeps partitions itself.
func (s *linkStack) applyLocked(n *netsim.Network, l [2]string) error {
	var combined *netsim.Faults
	for _, o := range s.active.List() {
		if o.links[l] && o.own.Loss != 1 {
			combined = new(overlay(*cmp.Or(combined, &o.faults), &o.own))
		}
	}
	if combined == nil {
		return n.ClearLink(l[0], l[1])
	}
	return n.SetLink(l[0], l[1], *combined)
}
