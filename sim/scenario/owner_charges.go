package scenario

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/wlm"
)

// maxChargedNames is the most users or roles that [chargedNames.Warning] lists.
const maxChargedNames = 8

// chargedNames records which users' and roles' buckets a set of searches would use. A search is "charged" to the name
// whose bucket it uses. That name depends on the attribute by which a group is limited, so chargedNames records it for
// every attribute. Add must not be called concurrently with any other method.
type chargedNames struct {
	switches wlm.Switches
	names    map[charge]bool
}

type charge struct {
	by   cluster.Attribute
	name string
}

// newChargedNames returns an empty chargedNames for nodes with these switches.
func newChargedNames(s wlm.Switches) *chargedNames { return &chargedNames{s, map[charge]bool{}} }

// Add records a search of a principal.
func (c *chargedNames) Add(p throttleby.Principal) {
	for _, by := range throttleby.Keys[cluster.Attribute]() {
		if name := c.switches.ChargedName(wlm.Principal(p), by); name != "" {
			c.names[charge{by, name}] = true
		}
	}
}

// Warning returns a message that no search uses the bucket b, and lists the users or roles whose buckets are used
// instead. attributes has each attribute by which the group may be limited. Warning returns "" if a search uses the
// bucket under any of them, or if b names no user or role.
func (c *chargedNames) Warning(b SharedBucket, attributes ...cluster.Attribute) string {
	isCharged := func(by cluster.Attribute) bool { return c.names[charge{by, b.chargedName(c.switches, by)}] }
	if b.Principal == "" || slices.ContainsFunc(attributes, isCharged) {
		return ""
	}
	charged := map[string]bool{}
	for one := range c.names {
		if slices.Contains(attributes, one.by) {
			charged[strconv.Quote(one.name)] = true
		}
	}
	instead := ", or to any other name"
	if len(charged) > 0 {
		instead = ", only to " + english.List(slices.Sorted(maps.Keys(charged)), maxChargedNames)
	}
	return fmt.Sprintf("%q is an arbitrary node: no search is charged to %q%s", b, b.Principal, instead)
}
