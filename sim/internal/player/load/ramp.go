package load

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ramp places the arrivals of a Poisson process whose rate changes. The caller draws the gaps between arrivals as
// for a process with rate 1. Each gap is thus a number of expected arrivals, which the ramp converts to a time.
type ramp struct {
	slopes   []scenario.Slope // the stages of the ramp that have not ended
	expected float64          // the expected arrivals between the start of slopes[0] and the latest arrival
}

// next returns the time of the next arrival, which is gap expected arrivals after the previous one. It returns the
// largest duration if the ramp has ended by then.
func (r *ramp) next(gap float64) time.Duration {
	r.expected += gap
	for ; len(r.slopes) > 0; r.slopes = r.slopes[1:] {
		s := r.slopes[0]
		if r.expected < s.Arrivals() {
			// Solve Start*t + growth*t*t/2 = expected for t. The usual quadratic formula would divide by growth,
			// which can be 0, so use its other form.
			growth := (s.End - s.Start) / s.Length.Seconds()
			rate := math.Sqrt(max(0, s.Start*s.Start+2*growth*r.expected))
			seconds := 2 * r.expected / max(s.Start+rate, math.SmallestNonzeroFloat64)
			return s.From + time.Duration(seconds*float64(time.Second))
		}
		r.expected -= s.Arrivals()
	}
	return math.MaxInt64
}
