package check

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/wlm"
)

// This file models [wlm.TagInherited], with which an item of a multi-search can run with the group header of another
// item. That item must belong to the same multi-search, and must have ended. If the rules would have given the
// inheriting item another group, the bug is an expected failure.

// multiSearchItem is what the model knows about a search that is an item of a multi-search. It is zero for others.
type multiSearchItem struct {
	isItem, isLast bool
	inherited      bool // The search's group header does not come from the client.
	// endedTags is shared by the items of one multi-search. It has each header that an item may have had at its end.
	endedTags map[string]bool
}

func itemOf(turn *dispatch.Turn) multiSearchItem {
	if turn == nil {
		return multiSearchItem{}
	}
	return multiSearchItem{isItem: true, isLast: turn.Last, inherited: turn.Inherited}
}

// multiSearchID identifies a multi-search by its node's process and its task.
type multiSearchID struct {
	node *Witness
	task task.ID
}

// checkItem is called when a search has read the cluster state. The items of a multi-search do that in their order.
func (c *admissionMatches) checkItem(s *modelSearch) {
	if !s.item.isItem || s.read == nil {
		return
	}
	id := multiSearchID{s.node, s.parentTask}
	if c.endedTags[id] == nil {
		c.endedTags[id] = map[string]bool{}
	}
	s.item.endedTags = c.endedTags[id]
	if s.item.isLast {
		delete(c.endedTags, id)
	}
	if !s.item.inherited {
		return
	}

	if c.model.switches.MultiSearchTag != wlm.TagInherited || !s.item.endedTags[s.request.GroupHeader] {
		c.fail("an item of a multi-search got a group header without a reason",
			"%v has the header %s, which it cannot have inherited, at %v", s, s.request.GroupHeader, c.model.now)
		return
	}

	withoutHeader := *s
	withoutHeader.headers = []string{""}
	var ownGroups []string
	for _, tag := range c.model.possibleTags(&withoutHeader) {
		ownGroups = append(ownGroups, s.groupOfTag(tag))
	}
	if !slices.Contains(ownGroups, s.group) {
		c.failIn([]Window{AfterAnotherItem}, "a search ran in another group than the rules say",
			"%v belongs in group %s according to the rules, at %v", s, ownGroups[len(ownGroups)-1], c.model.now)
	}
}

// recordEndedItem lets the later items of a multi-search inherit the header of one that has ended. A terms lookup
// can have replaced that header by its own.
func recordEndedItem(item *modelSearch) {
	if item.item.endedTags == nil {
		return
	}
	item.anyNested(func(s *modelSearch) bool {
		for _, tag := range s.headers {
			item.item.endedTags[tag] = true
		}
		return false
	})
}
