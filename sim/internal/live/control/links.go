package control

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxLatency is the longest delay of a slow link. It bounds the data that waits in flight.
const maxLatency = scenario.Duration(time.Minute)

// changeLinks executes the commands slow and partition. They correspond to a scenario's link step with a latency,
// and with loss: 1.
func (c *Controller) changeLinks(r Request) (string, error) {
	if r.Latency.Min < 0 || r.Latency.Max > maxLatency {
		return "", Invalid("latency %v is out of range: at most %v", r.Latency.Max, maxLatency)
	}
	sides, err := c.resolveSides(r.Sides)
	if err != nil {
		return "", err
	}
	path := livenet.Path{
		Blocked:    r.Latency.Max == 0,
		MinLatency: time.Duration(r.Latency.Min),
		MaxLatency: time.Duration(r.Latency.Max),
	}
	link := &livenet.Fault{Sides: sides, OneWay: r.OneWay, Path: path}
	fault := &Fault{Description: link.String(), inWords: describeLinks(link), link: link}
	if path.Blocked {
		fault.Notice = c.Status(c.ctx).noticeOfSides(sides)
	}
	return c.beginFaults([]*Fault{fault}, r.For, c.sendLinks)
}

// describeLinks returns a text such as "a network partition between [m1] and [m2, m3]".
func describeLinks(f *livenet.Fault) string {
	var sides []string
	for _, side := range f.Sides {
		sides = append(sides, "["+strings.Join(side, ", ")+"]")
	}
	where := "between " + english.Enumerate(sides)
	if f.OneWay {
		where = "of the traffic from " + strings.Join(sides, " to ")
	}
	switch {
	case f.Blocked:
		return "a network partition " + where
	case f.MinLatency == f.MaxLatency:
		return fmt.Sprintf("a %v network delay %s", f.MinLatency, where)
	}
	return fmt.Sprintf("a %v..%v network delay %s", f.MinLatency, f.MaxLatency, where)
}

// resolveSides returns the names of the nodes on each side.
func (c *Controller) resolveSides(words [][]string) ([][]string, error) {
	if len(words) == 1 {
		words = [][]string{words[0], {scenario.Rest}}
	}

	sides, unnamed := make([][]string, len(words)), namesOf(c.members)
	rest := slices.IndexFunc(words, func(side []string) bool { return slices.Equal(side, []string{scenario.Rest}) })
	for i, side := range words {
		if i == rest {
			continue
		}
		for _, word := range side {
			members, err := c.resolve(word)
			if err != nil {
				return nil, err
			}
			sides[i] = append(sides[i], namesOf(members)...)
		}
	}

	for _, name := range slices.Concat(sides...) {
		i := slices.Index(unnamed, name)
		if i < 0 {
			return nil, Invalid("node %s is named twice: it can be on one side only", name)
		}
		unnamed = slices.Delete(unnamed, i, i+1)
	}
	if rest >= 0 {
		sides[rest] = unnamed
	}

	if len(sides) == 0 || slices.ContainsFunc(sides, func(side []string) bool { return len(side) == 0 }) {
		return nil, Invalid("every side needs a node; the cluster has %s", strings.Join(namesOf(c.members), ", "))
	}
	return sides, nil
}

func (c *Controller) linksOf(m *member) livenet.Links {
	addresses := map[string][]string{}
	for _, peer := range c.members {
		addresses[peer.Name] = peer.life.Load().Addresses
	}
	var faults []*livenet.Fault
	for _, f := range *c.faults.Load() {
		if f.link != nil {
			faults = append(faults, f.link)
		}
	}
	return livenet.LinksOf(m.Name, addresses, faults)
}

// partitionedFrom returns the peers to or from which the traffic of a member is blocked.
func (c *Controller) partitionedFrom(m *member) (names []string) {
	links := c.linksOf(m)
	for _, peer := range c.members {
		if link := links[peer.life.Load().Addresses[0]]; link[0].Blocked || link[1].Blocked {
			names = append(names, peer.Name)
		}
	}
	return names
}

func (c *Controller) sendLinks() error {
	if err := c.callAll(c.members, func(m *member) Call { return Call{Links: c.linksOf(m)} }); err != nil {
		return fmt.Errorf("change the links: %w", err)
	}
	return nil
}
