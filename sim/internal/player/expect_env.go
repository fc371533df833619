package player

import (
	"github.com/wlmsim/wlmsim/internal/groupstats"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Env returns the data that a scenario's expressions can read right now: the nodes' counters, the
// responses to steps, and the metrics of loads.
func (p *Player) Env() scenario.Env {
	env := p.Backend.Observe()
	env.Answers = p.answers.all()
	env.Loads = p.loadMetrics((*load.Tally).Metrics)
	env.Period = p.periodReader(load.Latencies{Served: true, All: true})
	return env
}

func (p *Player) loadMetrics(read func(*load.Tally) scenario.LoadAnswer) map[string]scenario.LoadAnswer {
	all := map[string]scenario.LoadAnswer{}
	for i, l := range p.loads {
		l.CountSent(p.Now())
		all[p.script.File.Load[i].Name] = read(&l.Tally)
	}
	return all
}

// SumStats reads the workload management counters of each node with read, and returns their sums. It
// stops at the first error.
func SumStats[N any](nodes []N, read func(N) (scenario.Stats, error)) (total scenario.Stats, err error) {
	for _, n := range nodes {
		one, err := read(n)
		if err != nil {
			return total, err
		}
		groupstats.Add(&total, one)
	}
	return total, nil
}
