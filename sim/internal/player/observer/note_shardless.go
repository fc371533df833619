package observer

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/player/script"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// shardlessNotes returns a note for each fault that is aimed at data nodes without a shard. Such a run looks as if
// searches had survived the loss of a data node. It is only a note, and not a warning, because the node may matter
// as a coordinator or as a bucket's owner.
func (rep *Reporter) shardlessNotes() (notes []result.Warning) {
	// Only the shards at the end of the run are known. A node may have held a shard of an index that is gone by then.
	if slices.ContainsFunc(rep.script.File.Steps, func(s scenario.Step) bool { return s.DeleteIndex != nil }) {
		return nil
	}
	var holders []string
	for i := range rep.script.File.Steps {
		a := &rep.script.File.Steps[i].Action
		targets := dataNodesOf(rep.script.File, a)
		if len(targets) == 0 || a.AllowNoEffect {
			continue
		}
		if holders == nil {
			holders = rep.shardHolders()
		}
		holdsShard := func(node string) bool { return slices.Contains(holders, node) }
		if len(holders) == 0 || slices.ContainsFunc(targets, holdsShard) {
			continue
		}
		message := fmt.Sprintf("the data nodes that this step names (%s) hold no shard. All shards are on %s.",
			english.List(targets, shownNodes), english.List(holders, shownNodes))
		note := result.Warning{Line: rep.ledger.lineOf(rep.script.Paths[a]), Message: message}
		if !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

// dataNodesOf returns the data nodes that a step names in order to stop, pause or partition them, or to
// slow their shards.
func dataNodesOf(f *scenario.File, a *scenario.Action) (nodes []string) {
	switch {
	case a.Crash != nil:
		nodes = []string{a.Crash.Node}
	case a.Pause != nil:
		nodes = []string{a.Pause.Node}
	case a.Leave != nil:
		nodes = []string{a.Leave.Node}
	case a.Delay != nil && a.Delay.Step == scenario.ShardSearches:
		nodes = []string{a.Delay.Node}
	case a.Link != nil:
		for _, side := range a.Link.Sides {
			nodes = append(append(nodes, side.Word), side.Nodes...)
		}
	}
	return slices.DeleteFunc(nodes, func(name string) bool {
		return !numberedNode.MatchString(name) || !f.HasRole(name, cluster.Data)
	})
}

// numberedNode matches the name of a node, but no word such as "leader" or "rest".
var numberedNode = regexp.MustCompile(`^[\w-]*[mdc]\d+$`)

// shardHolders returns the nodes that have a copy of any shard at the end of the run. A copy stays on its node for as
// long as its index exists. shardHolders reads the cluster state of every node, since some may be down or belong to a
// remote cluster.
func (rep *Reporter) shardHolders() []string {
	holders := []string{}
	seen := map[string]bool{}
	for _, name := range script.AllNodes(rep.script.File) {
		state, err := rep.run.State(name)
		if err != nil { // The steps that need this node report that it is missing.
			continue
		}
		for _, index := range state.Indices() {
			if seen[index.UUID] {
				continue
			}
			seen[index.UUID] = true
			for shard := range index.Shards() {
				holders = append(holders, index.Copies(shard)...)
			}
		}
	}
	slices.Sort(holders)
	return slices.Compact(holders)
}
