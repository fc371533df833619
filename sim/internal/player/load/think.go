package load

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/splitmix"
)

// think returns how long a client of a closed load waits between the end of the search with the given number and
// its next search.
func (p *Plan) think(number uint64) time.Duration {
	if p.spec.ThinkDistribution == nil {
		return time.Duration(p.spec.Think)
	}
	return sample(p.spec.ThinkDistribution.Cluster(), p.seed.Named("think").At(number))
}

// sample draws a duration from a distribution, with the code that data nodes use for service times. A distribution
// thus means the same under the keys "think" and "takes".
func sample(t cluster.ServiceTime, seed splitmix.Stream) time.Duration {
	return datanode.Draws(seed.Seed()).ServiceTime(t, wire.ShardID{})
}

// FirstDelay returns how long after the start of a closed load a client sends its first search, and false if the
// load has ended by then.
//
// Clients with a fixed think time all start at once. If the think time is random, they start as if they had been
// searching for a long time already, so that the load has its full rate from the first moment, without an initial
// spike. Each client is then at a random point within a think time, and the delay is the rest of that time. A long
// think time is more likely to be the current one, in proportion to its length. Waiting for a whole think time
// instead would keep clients with a narrow distribution in step.
func (p *Plan) FirstDelay(client uint64) (delay time.Duration, sends bool) {
	if p.spec.ThinkDistribution == nil {
		return 0, true
	}
	t := p.spec.ThinkDistribution.Cluster()
	seed := p.seed.Named("start").At(client)
	rest := seed.Named("rest").Source().Float()
	switch t.Distribution {
	case cluster.Exponential: // It is memoryless, so the rest is distributed like a whole think time.
		rest = 1
	case cluster.LogNormal: // Weighting think times by their length multiplies them by exp(sigma²).
		const normalP99 = 2.3263478740408408
		sigma := math.Log(float64(t.P99)/float64(t.P50)) / normalP99
		rest *= math.Exp(sigma * sigma)
	case cluster.Pareto: // Weighting think times by their length lowers the shape alpha by 1.
		t.Alpha--
	}
	nanoseconds := rest * float64(sample(t, seed))
	if nanoseconds >= float64(p.spec.For) {
		return 0, false
	}
	return time.Duration(nanoseconds), true
}
