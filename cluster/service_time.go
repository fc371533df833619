package cluster

import (
	"fmt"
	"time"
)

// Distribution is the distribution of a shard's service times.
type Distribution string

// The distributions of service time.
const (
	Constant    Distribution = "constant"    // Every service time equals Mean.
	Exponential Distribution = "exponential" // Service times average Mean.
	LogNormal   Distribution = "lognormal"   // The percentiles P50 and P99 define the distribution.
	Uniform     Distribution = "uniform"     // Times are between Min and Max.
	Pareto      Distribution = "pareto"      // Times start at Min, and Alpha is the shape.
)

// ServiceTime is the probability distribution of the time that a shard needs for a search. Fields that
// the chosen Distribution does not use are zero. The zero value means that a search takes no time.
type ServiceTime struct {
	Distribution Distribution  `json:"distribution,omitempty"`
	Mean         time.Duration `json:"mean,omitempty"` // JSON has all durations in nanoseconds.
	P50          time.Duration `json:"p50,omitempty"`
	P99          time.Duration `json:"p99,omitempty"`
	Min          time.Duration `json:"min,omitempty"`
	Max          time.Duration `json:"max,omitempty"`
	Alpha        float64       `json:"alpha,omitempty"` // A smaller Alpha gives a heavier tail.
}

// MaxServiceTime is the upper bound for each duration in a [ServiceTime], and for the times drawn from it.
const MaxServiceTime = 24 * time.Hour

// Check returns an error if t is invalid.
func (t ServiceTime) Check() error {
	for _, d := range []time.Duration{t.Mean, t.P50, t.P99, t.Min, t.Max} {
		if d < 0 || d > MaxServiceTime {
			return fmt.Errorf("service time %v is out of range: want 0s to %v", d, MaxServiceTime)
		}
	}

	switch t.Distribution {
	case "", Constant, Exponential:
		return nil
	case LogNormal:
		if t.P50 <= 0 || t.P99 < t.P50 {
			return fmt.Errorf("a lognormal service time needs 0s < p50 <= p99 but p50 was %v and p99 was %v",
				t.P50, t.P99)
		}
		return nil
	case Uniform:
		if t.Max < t.Min {
			return fmt.Errorf("a uniform service time needs min <= max but min was %v and max was %v", t.Min, t.Max)
		}
		return nil
	case Pareto:
		if t.Min <= 0 || !(t.Alpha > 1) {
			return fmt.Errorf(
				"a pareto service time needs min > 0s and alpha > 1 (for a finite mean) but min was %v and alpha was %v",
				t.Min, t.Alpha)
		}
		return nil
	}
	return fmt.Errorf(
		"unknown service time distribution %q: want one of constant, exponential, lognormal, uniform, pareto",
		t.Distribution)
}
