package rest

import (
	"slices"

	"github.com/wlmsim/wlmsim/coordinator"
)

// HeaderListUnavailable is a request header. If it is "true", the _shards object of the response counts and lists
// every missing shard as failed, so that the client can tell which nodes the search lacked. So does the failed_shards
// of an error. OpenSearch has no such header.
const HeaderListUnavailable = "X-Wlmsim-List-Unavailable"

// shardsAnswer returns the _shards object of a search, a count or a new point in time. As in OpenSearch, an
// unavailable shard, such as that of a removed node, is part of the total but is neither successful nor failed.
func (c *call) shardsAnswer(s coordinator.ShardSummary) coordinator.ShardSummary {
	if c.listsUnavailable() {
		return s
	}
	listed := recordedFailures(s.Failures)
	s.Failed -= len(s.Failures) - len(listed)
	s.Failures = listed
	return s
}

func (c *call) listsUnavailable() bool { return c.r.Header.Get(HeaderListUnavailable) == "true" }

// recordedFailures returns the failures that OpenSearch records, which are all but those of unavailable shards.
func recordedFailures(failures []coordinator.ShardFailure) []coordinator.ShardFailure {
	return slices.DeleteFunc(slices.Clone(failures), func(f coordinator.ShardFailure) bool { return f.Unavailable })
}
