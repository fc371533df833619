package world

import (
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// statusTally has what a load's [Tally] lacks to describe its searches by HTTP status.
type statusTally struct {
	rejected atomic.Int64 // 429s that do not come from the throttle
	timed    bool         // an expression may read latency_all, which costs memory for each search
	all      Tally        // has every search as served, so that it keeps every latency
}

func (t *statusTally) add(rejected bool, took time.Duration) {
	if rejected {
		t.rejected.Add(1)
	}
	if t.timed {
		t.all.Add(Served, 1, took)
	}
}

// addTo completes the result of a load.
func (t *statusTally) addTo(a scenario.LoadAnswer) scenario.LoadAnswer {
	rejected := int(t.rejected.Load())
	a.Status429 = a.Refused + rejected
	a.Status429Share = float64(a.Status429) / float64(max(a.Sent, 1))
	a.StatusOther = a.Failed - rejected
	if latency := t.all.answer().Latency; latency != nil {
		a.LatencyAll = *latency
	}
	return a
}
