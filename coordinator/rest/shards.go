package rest

import (
	"slices"

	"github.com/wlmsim/wlmsim/coordinator"
)

// HeaderListUnavailable is a request header. If it is "true", the _shards object of the response counts and lists
// every missing shard as failed, so that the client can tell which nodes the search lacked. OpenSearch has no such header.
const HeaderListUnavailable = "X-Wlmsim-List-Unavailable"

// shardsAnswer returns the _shards object of a search, a count or a new point in time. As in OpenSearch, an
// unavailable shard, such as that of a removed node, is part of the total but is neither successful nor failed.
func (c *call) shardsAnswer(s coordinator.ShardSummary) coordinator.ShardSummary {
	if c.r.Header.Get(HeaderListUnavailable) == "true" {
		return s
	}
	listed := slices.DeleteFunc(slices.Clone(s.Failures), func(f coordinator.ShardFailure) bool { return f.Unavailable })
	s.Failed -= len(s.Failures) - len(listed)
	s.Failures = listed
	return s
}
