package world_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	// meanService is the mean service time of the searches.
	meanService = 100 * time.Millisecond
	// batches is the number of samples for the standard error. Rejections come in
	// clusters, so single requests are not independent.
	batches = 20
	// within is the allowed deviation in standard errors.
	within = 3
)

// requests returns the number of requests per measurement.
func requests() int { return testenv.Iterations(10_000, 1_000_000) }

// erlangB returns the share of Poisson arrivals that is rejected with offered load a
// and c permits. It does not depend on the distribution of the service time.
func erlangB(c int, a float64) float64 {
	b := 1.0
	for i := 1; i <= c; i++ {
		b = a * b / (float64(i) + a*b)
	}
	return b
}

func TestErlangBHasItsKnownValues(t *testing.T) {
	for _, v := range []struct {
		c    int
		a, b float64
	}{{10, 5, 0.0184}, {10, 8, 0.1217}, {10, 12, 0.3019}, {50, 45, 0.0541}} {
		require.InDelta(t, v.b, erlangB(v.c, v.a), 5e-5)
	}
}

// offered returns a scenario with Poisson arrivals at several coordinators, each with
// its own permits. After a warm-up, the load comes in batches. The network is fast,
// because a permit is also held while messages travel.
func offered(t *testing.T, c int, a float64, coordinators int, service string) (f *scenario.File, batch time.Duration) {
	rate := a / meanService.Seconds()
	batch = time.Duration(float64(requests()/batches) / rate * float64(time.Second)).Round(time.Millisecond)
	warmUp := 50 * meanService
	var text strings.Builder
	fmt.Fprintf(&text, `cluster: {managers: 1, data: %d, workers: 10000, latency: 1us..2us}
groups: {g: {node_limit: %d}}
load:
`, coordinators, c)
	for d := range coordinators {
		for i := range batches + 1 {
			from, length := warmUp+time.Duration(i-1)*batch, batch
			if i == 0 {
				from, length = 0, warmUp
			}
			fmt.Fprintf(&text, "  %s: {group: g, via: d%d, takes: %s, rate: %g/s, from: %s, for: %s}\n",
				batchName(i, d), d+1, service, rate/float64(coordinators), from, length)
		}
	}
	f, err := scenario.Parse("erlang.yaml", []byte(text.String()))
	require.NoError(t, err)
	return f, batch
}

func batchName(batch, coordinator int) string { return fmt.Sprintf("b%dd%d", batch, coordinator+1) }

// estimate returns the mean of values and its standard error.
func estimate(values []float64) (mean, standardError float64) {
	for _, v := range values {
		mean += v / float64(len(values))
	}
	var squares float64
	for _, v := range values {
		squares += (v - mean) * (v - mean)
	}
	n := float64(len(values))
	return mean, math.Sqrt(squares / (n - 1) / n)
}

// refused returns the share of rejected requests in each batch.
func refused(t *testing.T, r *result.Result, coordinators int) []float64 {
	shares := make([]float64, batches)
	for i := range shares {
		sent, throttled := 0, 0
		for d := range coordinators {
			l := r.Loads[batchName(i+1, d)]
			require.Equal(t, l.Sent, l.Served+l.Refused, "every request was admitted or refused")
			sent += l.Sent
			throttled += l.Refused
		}
		shares[i] = float64(throttled) / float64(sent)
	}
	return shares
}

// With n coordinators that share the load a, the rejected share on each is B(c, a/n).
func TestTheRejectedShareFollowsErlangB(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for i, service := range []string{"{mean: 100ms}", "100ms"} {
		for row, v := range testenv.Sample([]struct {
			c            int
			a            float64
			coordinators int
		}{{10, 5, 1}, {10, 8, 1}, {10, 12, 1}, {50, 45, 1}, {3, 8, 4}}) {
			if row%2 != i && !testenv.Soak() { // the rows alternate between the distributions
				continue
			}
			t.Run(fmt.Sprintf("c=%d a=%g n=%d %s", v.c, v.a, v.coordinators, service), func(t *testing.T) {
				f, _ := offered(t, v.c, v.a, v.coordinators, service)
				r, err := world.Run(f, world.Options{Bare: true})
				require.NoError(t, err)
				got, standardError := estimate(refused(t, r, v.coordinators))
				want := erlangB(v.c, v.a/float64(v.coordinators))
				t.Logf("refused %.5f, Erlang %.5f, %.1f standard errors of %.5f", got, want, math.Abs(got-want)/standardError, standardError)
				require.InDelta(t, want, got, within*standardError)
				if requests() >= 100_000 || v.c == 3 { // enough requests to tell it from one permit more
					require.Greater(t, math.Abs(erlangB(v.c+1, v.a/float64(v.coordinators))-got), within*standardError)
				}
			})
		}
	}
}

// A permit is held while the search runs and while its messages travel, which takes 3
// ms each way on average.
func TestTheRejectedShareFollowsErlangBWithDataOnAnotherNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow; make test-full runs this")
	}
	const c, rate, roundTrip = 10, 96, 6 * time.Millisecond
	f, err := scenario.Parse("remote.yaml", fmt.Appendf(nil, `
cluster: {managers: 1, data: 1, workers: 10000, indices: {logs: {takes: %s}}}
groups: {g: {node_limit: %d}}
load: {l: {group: g, via: m1, rate: %d/s, for: 5m}}
`, meanService, c, rate))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{Bare: true})
	require.NoError(t, err)
	l := r.Loads["l"]
	require.InDelta(t, erlangB(c, rate*(meanService+roundTrip).Seconds()), float64(l.Refused)/float64(l.Sent), 0.02)
}

// Little's law: the mean number of permits in use is the rate of admitted searches
// times the time that each holds its permit.
func TestPermitsHeldObeyLittlesLaw(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const every = 37 * time.Millisecond // no multiple of the other times
	f, batch := offered(t, 10, 8, 1, "{mean: 100ms}")
	held := make([]float64, batches)
	r, err := world.Drive(f, world.Options{Bare: true}, func(c *world.Cluster) {
		d1, err := c.Node("d1")
		if err != nil {
			t.Error(err)
			return
		}
		time.Sleep(50*meanService - c.Now())
		for i := range held {
			end, samples, sum := c.Now()+batch, 0, 0
			for c.Now() < end {
				time.Sleep(every)
				for _, p := range d1.Throttle().Permits() {
					sum += p.Held
				}
				samples++
			}
			held[i] = float64(sum) / float64(samples)
		}
	})
	require.NoError(t, err)
	differences := make([]float64, batches)
	for i := range differences {
		admitted := float64(r.Loads[batchName(i+1, 0)].Served)
		differences[i] = held[i] - admitted/batch.Seconds()*meanService.Seconds()
	}
	mean, _ := estimate(held)
	difference, standardError := estimate(differences)
	t.Logf("held %.3f, off by %.4f, standard error %.4f", mean, difference, standardError)
	require.InDelta(t, 0, difference, within*standardError)
	require.InDelta(t, 8*(1-erlangB(10, 8)), mean, 0.5)
}
