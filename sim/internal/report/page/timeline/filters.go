package timeline

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// These stand in a filter's list for the attempts that have no value of their own.
const (
	noUser       = "(no user)"
	unknownGroup = "(unknown)"
)

// completeFilterValues gives each attempt a user and a group, so that the values of a filter together have all
// attempts. Otherwise a filter would hide failures, since only a coordinator reports a search's group, and a search
// that is sent to a crashed node reaches none. named is [result.Timeline].NamedGroups.
func completeFilterValues(clients []*Client, named map[string]string) {
	hasUsers := slices.ContainsFunc(clients, func(c *Client) bool { return c.User != "" })
	bySeries := map[string][]*Client{}
	for _, c := range clients {
		if c.name != "" && hasUsers {
			c.User = cmp.Or(c.User, noUser)
		}
		if c.Series != "" && c.Group == "" {
			c.Group = named[c.Series]
			if c.Series == stepSeries {
				c.Group = named[searchname.Request(c.name)]
			}
			c.GroupIsInferred = true
		}
		if c.Series != "" {
			bySeries[c.Series] = append(bySeries[c.Series], c)
		}
	}
	for series, attempts := range bySeries {
		if slices.ContainsFunc(attempts, func(c *Client) bool { return c.Group == "" }) {
			inferGroups(attempts, series == stepSeries)
		}
	}
}

// inferGroups sets the missing groups that rules would have chosen for a series' attempts, which are in the order in which they were sent. Such an
// attempt counts for the group that its sender's attempts had before and after it. A sender is a step, or a user of a
// load. If no attempt of a load's user has a group, the whole load must have had only one.
func inferGroups(attempts []*Client, ofSteps bool) {
	bySender := map[string][]*Client{}
	var groups []string
	for _, c := range attempts {
		sender := c.User
		if ofSteps {
			sender = c.name
		}
		bySender[sender] = append(bySender[sender], c)
		if c.Group != "" {
			groups = appendNew(groups, c.Group)
		}
	}
	fallback := unknownGroup
	if len(groups) == 1 && !ofSteps {
		fallback = groups[0]
	}

	for _, own := range bySender {
		var gap []*Client // the attempts without a group since the one whose group was before
		before := ""
		closeGap := func(after string) {
			for _, c := range gap {
				c.Group = cmp.Or(before, after, fallback)
				if before != "" && after != "" && before != after {
					c.Group = unknownGroup
				}
			}
			gap, before = nil, after
		}
		for _, c := range own {
			if c.Group == "" {
				gap = append(gap, c)
			} else {
				closeGap(c.Group)
			}
		}
		closeGap("")
	}
}
