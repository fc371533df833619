package rest

import (
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// OpenSearch used these names before version 3.0; see [Config.QueryGroupAlias].
const (
	// HeaderQueryGroup is the old name of [HeaderGroup].
	HeaderQueryGroup = "queryGroupId"

	oldDefaultGroupID = "DEFAULT_QUERY_GROUP"
)

// withOldKey wraps a handler: its response uses the old name for the list of groups.
func withOldKey(handler func(*call) error) func(*call) error {
	return func(c *call) error {
		c.groupsKey = "query_groups"
		return handler(c)
	}
}

// oldGroupID returns the old id of a group, which differs only for the default
// group.
func oldGroupID(id string) string {
	if id == cluster.DefaultGroupID {
		return oldDefaultGroupID
	}
	return id
}

// newGroupIDs replaces the old id of the default group.
func newGroupIDs(ids []string) []string {
	ids = slices.Clone(ids)
	for i, id := range ids {
		if id == oldDefaultGroupID {
			ids[i] = cluster.DefaultGroupID
		}
	}
	return ids
}

// newSetting replaces the old name in the key of a setting.
func newSetting(key string) string {
	for _, prefix := range []string{"wlm.", "node."} {
		if rest, cut := strings.CutPrefix(key, prefix+"query_group."); cut {
			return prefix + "workload_group." + rest
		}
	}
	return key
}
