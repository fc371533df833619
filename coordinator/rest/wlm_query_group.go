package rest

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// Before version 3.0, OpenSearch called workload groups "query groups" and used the names below.
// [Config.QueryGroupAlias] enables them.
const (
	// headerQueryGroup is the old name of [HeaderGroup].
	headerQueryGroup = "queryGroupId"

	oldDefaultGroupID = "DEFAULT_QUERY_GROUP"
)

// withOldKey wraps a handler so that its response lists groups under "query_groups", as before
// OpenSearch 3.0.
func withOldKey(handler func(*call) error) func(*call) error {
	return func(c *call) error {
		c.groupsKey = "query_groups"
		return handler(c)
	}
}

// oldGroupID returns the ID that a workload group had before OpenSearch 3.0: DEFAULT_QUERY_GROUP for the
// default group, and id unchanged for any other.
func oldGroupID(id string) string {
	if id == cluster.DefaultGroupID {
		return oldDefaultGroupID
	}
	return id
}

// newGroupIDs returns a copy of ids with DEFAULT_QUERY_GROUP replaced by the default group's current ID.
func newGroupIDs(ids []string) []string {
	ids = slices.Clone(ids)
	for i, id := range ids {
		if id == oldDefaultGroupID {
			ids[i] = cluster.DefaultGroupID
		}
	}
	return ids
}

// newSetting translates a setting's key from before OpenSearch 3.0, such as wlm.query_group.x, to the
// current wlm.workload_group.x. It returns other keys unchanged.
func newSetting(key string) string {
	for _, prefix := range []string{"wlm.", "node."} {
		if rest, cut := strings.CutPrefix(key, prefix+"query_group."); cut {
			return prefix + "workload_group." + rest
		}
	}
	return key
}
