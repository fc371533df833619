package dispatch

import "hash/crc32"

// SlowestShard returns the index of the shard that simulates a search's straggler. It hashes the name of the
// search, so that the slow shards of many searches are spread over the nodes.
func SlowestShard(search string, shards int) int {
	return int(crc32.ChecksumIEEE([]byte(search)) % uint32(shards))
}
