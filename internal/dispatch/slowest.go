package dispatch

import "hash/crc32"

// SlowestShard decides which node has the slowest shard of a search. It returns the index of one of the search's
// shards, and the caller then slows down the first shard on that shard's node. The index is a hash of the search's
// name, so that the slow shards of many searches are spread over the nodes.
func SlowestShard(search string, shards int) int {
	return int(crc32.ChecksumIEEE([]byte(search)) % uint32(shards))
}
