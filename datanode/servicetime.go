package datanode

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/internal/splitmix"
)

// stream is a pseudo-random generator whose whole state is one integer. So a hash can be converted to a
// stream, and a copy of a stream repeats the same numbers.
type stream = splitmix.Source

// unit returns a random number in (0, 1].
func unit(s *stream) float64 { return float64(s.Next()>>11+1) / (1 << 53) }

// normal returns a random number with the standard normal distribution (Box–Muller).
func normal(s *stream) float64 {
	return math.Sqrt(-2*math.Log(unit(s))) * math.Cos(2*math.Pi*unit(s))
}

// hashBytes adds a string and its length to an FNV-1a hash. Without the length,
// "ab", "c" and "a", "bc" would have the same hash.
func hashBytes[T string | []byte](h uint64, text T) uint64 {
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 1099511628211
	}
	return hashNumber(h, uint64(len(text)))
}

func hashNumber(h, n uint64) uint64 { return splitmix.Mix(h ^ splitmix.Mix(n+splitmix.Golden)) }

func hashShard(h uint64, shard wire.ShardID) uint64 {
	return hashNumber(hashBytes(h, shard.Index), uint64(shard.Shard))
}

// Draws is a seed from which random service times are derived. It is a hash of the configured seed and
// the names of the data node, the coordinator and the search, so the times do not depend on the order in
// which searches arrive.
type Draws uint64

// NewDraws returns the seed for all searches that the coordinator named from sends to the data node
// named node. [Draws.Search] narrows it to one search.
func NewDraws(seed uint64, node, from string) Draws {
	return Draws(hashBytes(hashBytes(hashNumber(0, seed), node), from))
}

// Search derives the seed of the search with the given name. If several searches have that name, the
// result is the seed that a data node uses for the first.
func (d Draws) Search(name string) Draws { return Draws(hashNumber(hashBytes(uint64(d), name), 0)) }

// ServiceTime draws the search's service time on a shard from the distribution t.
func (d Draws) ServiceTime(t cluster.ServiceTime, shard wire.ShardID) time.Duration {
	return sample(t, stream(hashShard(uint64(d), shard)))
}

// normalP99 is the 99th percentile of the standard normal distribution.
const normalP99 = 2.3263478740408408

// sample returns a random service time, at most [cluster.MaxServiceTime].
func sample(t cluster.ServiceTime, s stream) time.Duration {
	switch t.Distribution {
	case cluster.Constant:
		return t.Mean
	case cluster.Exponential:
		return clampServiceTime(-math.Log(unit(&s)) * float64(t.Mean))
	case cluster.LogNormal:
		if t.P50 <= 0 {
			return 0
		}
		sigma := math.Log(float64(t.P99)/float64(t.P50)) / normalP99
		return clampServiceTime(float64(t.P50) * math.Exp(sigma*normal(&s)))
	case cluster.Uniform:
		return clampServiceTime(float64(t.Min) + unit(&s)*float64(t.Max-t.Min))
	case cluster.Pareto:
		return clampServiceTime(float64(t.Min) * math.Pow(unit(&s), -1/t.Alpha))
	}
	return 0
}

// clampServiceTime converts nanoseconds to a valid service time. NaN becomes the maximum.
func clampServiceTime(nanoseconds float64) time.Duration {
	if !(nanoseconds < float64(cluster.MaxServiceTime)) {
		return cluster.MaxServiceTime
	}
	return max(0, time.Duration(nanoseconds))
}

// occurrences counts how often this node has seen each pair of search name and shard, keyed by the pair's
// hash; see nextDraws. To bound its memory, the map is cleared when it has maxOccurrences entries.
type occurrences map[uint64]uint64

const maxOccurrences = 4096

// next counts an occurrence and returns the number of earlier ones.
func (o occurrences) next(name uint64) uint64 {
	if len(o) == maxOccurrences {
		clear(o)
	}
	o[name]++
	return o[name] - 1
}

// nextDraws returns the seed for a request's random service times. The seed depends on the search's ID
// (r.Search). Clients may use an ID again, so it also depends on how many requests this node has had with
// the same ID and the same first shard. The shard tells apart the several requests of one search.
func (d *DataNode) nextDraws(from string, r *wire.SearchRequest) Draws {
	name := hashBytes(uint64(NewDraws(d.config.Seed, d.config.Node, from)), r.Search)
	d.mu.Lock()
	defer d.mu.Unlock()
	return Draws(hashNumber(name, d.occurrences.next(hashShard(name, r.Shards[0]))))
}
