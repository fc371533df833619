package dispatch

import "hash/crc32"

// SlowestShard picks one of a search's shards by the name of the search, so that the slow
// shards of many searches are spread over the nodes.
func SlowestShard(search string, shards int) int {
	return int(crc32.ChecksumIEEE([]byte(search)) % uint32(shards))
}
