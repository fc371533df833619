package real

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// Playable returns an error of type [scenario.Faults] with everything in a file that the
// nodes of a build cannot do, or nil.
func (b *Build) Playable(f *scenario.File) error {
	c := &playable{build: b, file: f}
	c.cluster()
	for i := range f.Groups {
		c.group("groups."+f.Groups[i].Name, &f.Groups[i])
	}
	for i := range f.Rules {
		c.add("rules."+f.Rules[i].Name, noRules)
	}
	for i := range f.Steps {
		c.step(fmt.Sprintf("steps[%d]", i), &f.Steps[i].Action)
	}
	for i := range f.Expect {
		_, e := f.Expect[i].Word()
		c.expression(fmt.Sprintf("expect[%d]", i), e)
	}
	if len(f.Remotes) > 0 {
		c.add("remotes", "only one real cluster is started: remove remotes")
	}
	if f.Breaks != nil {
		c.add("breaks", "invariants are checked on simulated nodes only")
	}
	if f.Explore != nil {
		c.add("explore", "only simulated nodes can be explored: use steps instead")
	}
	if len(c.faults) == 0 {
		return nil
	}
	slices.SortFunc(c.faults, func(a, b scenario.Fault) int { return cmp.Or(a.Line-b.Line, a.Col-b.Col) })
	return c.faults
}

// playable collects what cannot be played.
type playable struct {
	build  *Build
	file   *scenario.File
	faults scenario.Faults
}

func (c *playable) add(path, format string, args ...any) {
	c.faults = append(c.faults, c.file.Fault(path, format, args...))
}

const noRules = "rules need the workload-management plugin, which these nodes do not have: name the group in each search"

func (c *playable) cluster() {
	x := &c.file.Cluster
	if x.Latency != nil && x.Latency.Max > 0 || x.Loss+x.Duplicate+x.Reorder > 0 {
		at := "cluster.latency"
		for _, share := range []struct {
			key   string
			value float64
		}{{"loss", x.Loss}, {"duplicate", x.Duplicate}, {"reorder", x.Reorder}} {
			if share.value > 0 {
				at = "cluster." + share.key
			}
		}
		c.add(at, "real nodes use this machine's network, which cannot be altered")
	}
	for name, index := range x.Indices {
		for key, share := range map[string]float64{"cpu": index.CPU, "memory": index.Memory} {
			if share > 0 {
				c.add("cluster.indices."+name+"."+key, "searches on real nodes only sleep for the duration in takes")
			}
		}
	}
	if len(x.Aliases) > 0 {
		c.add("cluster.aliases", "aliases are not created on real nodes: name the indices")
	}
	for _, l := range c.file.Load {
		if slices.ContainsFunc(c.file.Trace(l.Name), func(row scenario.Traced) bool { return row.Duration > 0 }) {
			c.add("load."+l.Name+".trace", "real nodes cannot replay the duration of a whole search: use takes only")
		}
	}
	if x.Coordinators > 0 {
		c.add("cluster.coordinators", "real coordinating-only nodes are not supported: send the searches via the managers, which hold no data either")
	}
	if x.Delays != nil {
		c.add("cluster.delays", "a real node can only be held: use a delay step")
	}
	for _, threshold := range []struct {
		key   string
		value int
	}{
		{"snapshot_threshold", x.SnapshotThreshold}, {"snapshot_interval", int(x.SnapshotInterval)},
		{"trailing_entries", x.TrailingEntries}, {"segment_bytes", x.SegmentBytes}, {"batch_entries", x.BatchEntries},
	} {
		if threshold.value != 0 {
			c.add("cluster."+threshold.key, "OpenSearch has no raft log")
		}
	}
}

func (c *playable) group(path string, g *scenario.Group) {
	for _, limit := range []struct {
		key   string
		given bool
	}{{"node_limit", g.NodeLimit > 0}, {"shared_limit", g.SharedLimit > 0}, {"by", g.By != ""}} {
		if limit.given && !c.build.Throttles {
			c.add(path+"."+limit.key, "OpenSearch %s does not support search throttling", c.build.Version)
		}
	}
	if g.By != "" && g.By != "group" && c.build.Throttles && !c.build.principals {
		c.add(path+".by", "this build cannot be told the user of a search: it lacks WorkloadGroupTask.setThrottlePrincipal")
	}
}

func (c *playable) step(path string, a *scenario.Action) {
	for i, e := range a.Expect {
		c.expression(fmt.Sprintf("%s.expect[%d]", path, i), e)
	}
	switch {
	case a.PutGroup != nil:
		c.group(path, &a.PutGroup.Group)
	case a.PutRule != nil || a.DeleteRule != nil:
		c.add(path, noRules)
	case a.Search != nil && len(a.Search.Lookups) > 0:
		c.add(path+".lookups", "documents on real nodes have no terms to look up")
	case a.CreateIndex != nil:
		c.add(path, "real nodes index their documents at startup: move the index to cluster.indices")
	case a.Delay != nil:
		c.delay(path, a.Delay)
	case a.Request() == nil && a.End == nil && a.Name() != "expect":
		c.add(path, "%s: real nodes stay up and connected", a.Name())
	}
}

func (c *playable) delay(path string, d *scenario.Delay) {
	if !slices.Contains(world.Holdable, d.Step) {
		c.add(path+".delay", "real nodes can be held only between publishing a state and notifying its listeners: %s or %s", world.Holdable[0], world.Holdable[1])
		return
	}
	for key, given := range map[string]bool{"by": d.By != nil, "only": d.Only != "", "group": d.Group != "", "listener": d.Listener != "", "count": d.Count > 0} {
		if given {
			c.add(path+"."+key, "a real node is held until the delay ends: use for, or an end step")
		}
	}
}

// simulated matches what only simulated nodes count or say.
var simulated = regexp.MustCompile(`\b(permits?|outcomes|rules_version)\b`)

func (c *playable) expression(path string, e scenario.Expression) {
	if word := simulated.FindString(string(e)); word != "" {
		c.add(path, "real nodes do not expose %s", word)
	}
}
