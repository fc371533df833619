package coordinator

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/wlmsim/wlmsim/cluster"
)

// NoShardAvailable is the error kind of a shard without a copy that matches the
// preference.
const NoShardAvailable cluster.Kind = "no_shard_available_action_exception"

// Preference selects the shards and copies that a search may use.
type Preference struct {
	shards []int  // numbers of the shards that are searched; nil: all
	kind   string // such as _only_nodes; "": every copy may be used, the best first
	nodes  string // of _only_nodes and _prefer_nodes: names, ids and patterns of either
	custom string // a text without a meaning: equal ones use the same copies
}

// ParsePreference parses OpenSearch's preference parameter. _shards:0,2 selects
// shards, and may be followed by | and a preference among copies.
func ParsePreference(text string) (Preference, error) {
	var p Preference
	if numbers, chosen := strings.CutPrefix(text, "_shards:"); chosen {
		numbers, rest, _ := strings.Cut(numbers, "|")
		p.shards = []int{}
		for number := range strings.SplitSeq(numbers, ",") {
			n, err := strconv.Atoi(number)
			if err != nil || n < 0 {
				return p, cluster.Errorf(cluster.IllegalArgument, "For input string: %q in preference [%s]", number, text)
			}
			p.shards = append(p.shards, n)
		}
		text = rest
	}
	if !strings.HasPrefix(text, "_") {
		p.custom = text
		return p, nil
	}
	p.kind, p.nodes, _ = strings.Cut(text, ":")
	switch p.kind {
	case "_local", "_prefer_nodes", "_primary_first", "_replica_first", "_only_local", "_only_nodes", "_primary", "_replica":
		return p, nil
	}
	return p, cluster.Errorf(cluster.IllegalArgument, "no Preference for [%s]", text)
}

// free reports whether the search may use the copies in any order.
func (p *Preference) free() bool { return p.kind == "" && p.custom == "" }

// pick returns the nodes whose copies of a shard may be searched, in the order of the
// preference. self is the coordinator's own node.
func (p *Preference) pick(s *cluster.State, self string, x *cluster.Index, shard int) ([]string, *cluster.Error) {
	copies := x.Copies(shard)
	if p.kind == "" {
		if p.custom != "" {
			rotate(copies, int(murmur3(utf16Bytes(p.custom))>>1)+shard)
		}
		return copies, nil
	}
	var preferred, others []string
	for i, name := range copies {
		if p.matches(s.Node(name), name == self, i == 0) {
			preferred = append(preferred, name)
		} else {
			others = append(others, name)
		}
	}
	switch {
	case slices.Contains([]string{"_local", "_prefer_nodes", "_primary_first", "_replica_first"}, p.kind):
		return append(preferred, others...), nil
	case preferred != nil:
		return preferred, nil
	case p.kind == "_only_nodes":
		return nil, cluster.Errorf(cluster.IllegalArgument, "no data nodes with criteria [%s] found for shard: [%s][%d]", p.nodes, x.Name, shard)
	}
	return nil, cluster.Errorf(NoShardAvailable, "no shard available for [%s][%d] that matches the preference", x.Name, shard)
}

// matches reports whether the preference names a copy. n is nil if its node is not in
// the cluster.
func (p *Preference) matches(n *cluster.Node, local, primary bool) bool {
	switch p.kind {
	case "_local", "_only_local":
		return local
	case "_primary", "_primary_first":
		return primary
	case "_replica", "_replica_first":
		return !primary
	}
	return n != nil && slices.ContainsFunc(strings.Split(p.nodes, ","), func(pattern string) bool {
		return cluster.MatchPattern(pattern, n.Name) || cluster.MatchPattern(pattern, n.ID)
	})
}

// routed returns the shards for comma-separated routing values, or nil for all
// shards if there are none.
func routed(routing string, shards int) []int {
	if routing == "" || shards == 0 {
		return nil
	}
	chosen := []int{}
	for value := range strings.SplitSeq(routing, ",") {
		chosen = append(chosen, ShardOf(value, shards))
	}
	return chosen
}

// ShardOf returns the shard of a document with a routing value, as OpenSearch
// computes it: the hash selects one of the shards that the index could be split
// into, up to 1,024 or twice the number of shards.
func ShardOf(routing string, shards int) int {
	splits := max(1, 10-bits.Len(uint(shards-1)))
	most := shards << splits
	at := int(int32(murmur3(utf16Bytes(routing)))) % most
	if at < 0 {
		at += most
	}
	return at / (most / shards)
}

// utf16Bytes returns a string in UTF-16, little endian.
func utf16Bytes(text string) []byte {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = binary.LittleEndian.AppendUint16(b, unit)
	}
	return b
}

// murmur3 is the 32-bit MurmurHash3 with seed 0.
func murmur3(data []byte) uint32 {
	const c1, c2 = 0xcc9e2d51, 0x1b873593
	h := uint32(0)
	rest := data
	for ; len(rest) >= 4; rest = rest[4:] {
		k := binary.LittleEndian.Uint32(rest) * c1
		h ^= bits.RotateLeft32(k, 15) * c2
		h = bits.RotateLeft32(h, 13)*5 + 0xe6546b64
	}
	k := uint32(0)
	for i := len(rest) - 1; i >= 0; i-- {
		k = k<<8 | uint32(rest[i])
	}
	h ^= bits.RotateLeft32(k*c1, 15) * c2
	h ^= uint32(len(data))
	h = (h ^ h>>16) * 0x85ebca6b
	h = (h ^ h>>13) * 0xc2b2ae35
	return h ^ h>>16
}
