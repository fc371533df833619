package livenet

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Path is one direction of a link. The zero value is healthy.
type Path struct {
	Blocked    bool          `json:"blocked,omitempty"`
	MinLatency time.Duration `json:"min,omitempty"`
	MaxLatency time.Duration `json:"max,omitempty"`
}

func (p Path) latency() time.Duration {
	return p.MinLatency + rand.N(max(0, p.MaxLatency-p.MinLatency)+1)
}

// Link has the paths to a peer and back.
type Link [2]Path

// direction selects one of the two paths of a [Link].
type direction int

const (
	outbound direction = iota
	inbound
)

// Links are the links of one node, by the addresses of its peers.
type Links map[string]Link

// Fault is a partition or a latency between sets of nodes. Each of its Sides lists node names, and
// Path applies to the messages between nodes on different sides.
type Fault struct {
	Sides  [][]string
	OneWay bool // affects only the messages from an earlier side to a later one
	Path
}

// Affects reports whether the fault applies to the messages from one node to another.
func (f *Fault) Affects(from, to string) bool {
	sideOf := func(node string) int {
		return slices.IndexFunc(f.Sides, func(side []string) bool { return slices.Contains(side, node) })
	}
	i, j := sideOf(from), sideOf(to)
	return i >= 0 && j >= 0 && (i < j || i > j && !f.OneWay)
}

// LinksOf returns the links of a node, given the addresses of all nodes by name. A path is blocked
// if any of the faults partitions it. If several faults set its latency, the last one applies.
func LinksOf(node string, addresses map[string][]string, faults []*Fault) Links {
	links := Links{}
	for peer, all := range addresses {
		link := Link{pathOf(node, peer, faults), pathOf(peer, node, faults)}
		if link == (Link{}) {
			continue
		}
		for _, address := range all {
			links[address] = link
		}
	}
	return links
}

func pathOf(from, to string, faults []*Fault) (p Path) {
	for _, f := range faults {
		switch {
		case !f.Affects(from, to):
		case f.Blocked:
			p.Blocked = true
		default:
			p.MinLatency, p.MaxLatency = f.MinLatency, f.MaxLatency
		}
	}
	return p
}

// String describes the fault, such as "partition m1 | m2,m3".
func (f *Fault) String() string {
	var sides []string
	for _, side := range f.Sides {
		sides = append(sides, strings.Join(side, ","))
	}
	text := strings.Join(sides, " | ")
	if f.OneWay {
		text = strings.Join(sides, " -> ")
	}
	switch {
	case f.Blocked:
		return "partition " + text
	case f.MinLatency == f.MaxLatency:
		return fmt.Sprintf("slow %s, latency %v", text, f.MinLatency)
	}
	return fmt.Sprintf("slow %s, latency %v..%v", text, f.MinLatency, f.MaxLatency)
}
