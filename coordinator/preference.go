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

// NoShardAvailable is the error kind of a shard if none of its copies matches the search's preference
// parameter, such as _replica for a shard without replicas.
const NoShardAvailable cluster.Kind = "no_shard_available_action_exception"

// Preference is the parsed preference parameter of a search. It selects the shards to search, and which
// of their copies (primary or replicas) may be used.
type Preference struct {
	shards []int          // Only the shards with these numbers are searched; nil means all.
	kind   preferenceKind // kind is a keyword such as _local. If it is empty, every copy may be used.
	// nodes is the argument of _only_nodes or _prefer_nodes: comma-separated node names, IDs and patterns.
	nodes string
	// custom is a preference that is no keyword, such as a session ID. Searches with the same string use
	// the same copies.
	custom string
}

// preferenceKind is a keyword of the preference parameter, which chooses among the copies of a shard.
type preferenceKind string

const (
	// These preferences try the matching shard copies first, and fall back to the others.
	preferLocal   preferenceKind = "_local"
	preferNodes   preferenceKind = "_prefer_nodes"
	preferPrimary preferenceKind = "_primary_first"
	preferReplica preferenceKind = "_replica_first"

	// These preferences allow only the matching shard copies.
	onlyLocal   preferenceKind = "_only_local"
	onlyNodes   preferenceKind = "_only_nodes"
	onlyPrimary preferenceKind = "_primary"
	onlyReplica preferenceKind = "_replica"
)

// ParsePreference parses OpenSearch's preference parameter. It can select shards ("_shards:0,2"), choose
// among their copies ("_local"), or do both ("_shards:0,2|_local").
func ParsePreference(text string) (Preference, error) {
	var p Preference
	if numbers, chosen := strings.CutPrefix(text, "_shards:"); chosen {
		numbers, rest, _ := strings.Cut(numbers, "|")
		p.shards = []int{}
		for number := range strings.SplitSeq(numbers, ",") {
			n, err := strconv.Atoi(number)
			if err != nil || n < 0 {
				return p, cluster.Errorf(cluster.IllegalArgument, "For input string: %q in preference [%s]",
					number, text)
			}
			p.shards = append(p.shards, n)
		}
		text = rest
	}
	if !strings.HasPrefix(text, "_") {
		p.custom = text
		return p, nil
	}
	kind, nodes, _ := strings.Cut(text, ":")
	p.kind, p.nodes = preferenceKind(kind), nodes
	switch p.kind {
	case preferLocal, preferNodes, preferPrimary, preferReplica, onlyLocal, onlyNodes, onlyPrimary, onlyReplica:
		return p, nil
	}
	return p, cluster.Errorf(cluster.IllegalArgument, "no Preference for [%s]", text)
}

// allowsAnyOrder reports whether adaptive replica selection may order the copies.
func (p *Preference) allowsAnyOrder() bool { return p.kind == "" && p.custom == "" }

// pick returns the nodes whose copies of a shard may be searched, in the order of the
// preference. self is the coordinator's own node.
func (p *Preference) pick(s *cluster.State, self string, index *cluster.Index, shard int) ([]string, *cluster.Error) {
	copies := index.Copies(shard)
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
	case slices.Contains([]preferenceKind{preferLocal, preferNodes, preferPrimary, preferReplica}, p.kind):
		return append(preferred, others...), nil
	case preferred != nil:
		return preferred, nil
	case p.kind == onlyNodes:
		return nil, cluster.Errorf(cluster.IllegalArgument,
			"no data nodes with criteria [%s] found for shard: [%s][%d]", p.nodes, index.Name, shard)
	}
	return nil, cluster.Errorf(NoShardAvailable, "no shard available for [%s][%d] that matches the preference",
		index.Name, shard)
}

// matches reports whether the preference selects the shard copy on node n. n is nil if that node is not
// in the cluster state.
func (p *Preference) matches(n *cluster.Node, local, primary bool) bool {
	switch p.kind {
	case preferLocal, onlyLocal:
		return local
	case preferPrimary, onlyPrimary:
		return primary
	case preferReplica, onlyReplica:
		return !primary
	}
	return n != nil && slices.ContainsFunc(strings.Split(p.nodes, ","), func(pattern string) bool {
		return cluster.MatchPattern(pattern, n.Name) || cluster.MatchPattern(pattern, n.ID)
	})
}

// routedShards returns the shard number to which each of the comma-separated routing values hashes. If
// routing is empty, it returns nil, which means that all shards are searched.
func routedShards(routing string, shards int) []int {
	if routing == "" || shards == 0 {
		return nil
	}
	chosen := []int{}
	for value := range strings.SplitSeq(routing, ",") {
		chosen = append(chosen, ShardOf(value, shards))
	}
	return chosen
}

// ShardOf returns the shard of a document with a routing value, as OpenSearch computes it. The value's
// hash selects a routing shard (see index.number_of_routing_shards), and each real shard covers an equal
// range of routing shards. The number of routing shards is the shard count, doubled as often as fits
// into 1,024, but at least once.
func ShardOf(routing string, shards int) int {
	splits := max(1, 10-bits.Len(uint(shards-1)))
	routingShards := shards << splits
	slot := int(int32(murmur3(utf16Bytes(routing)))) % routingShards
	if slot < 0 {
		slot += routingShards
	}
	return slot / (routingShards / shards)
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
	for _, r := range slices.Backward(rest) {
		k = k<<8 | uint32(r)
	}
	h ^= bits.RotateLeft32(k*c1, 15) * c2
	h ^= uint32(len(data))
	h = (h ^ h>>16) * 0x85ebca6b
	h = (h ^ h>>13) * 0xc2b2ae35
	return h ^ h>>16
}
