package simtest_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

const twoNodesAndAGroup = "cluster: {managers: 1, data: 1}\ngroups: {g: {node_limit: 2}}"

// repeatedCall is one round of a long test. id is unique to the round.
type repeatedCall struct {
	name string
	do   func(t testing.TB, c *simtest.Cluster, id string)
}

func repeatedCalls() []repeatedCall {
	return []repeatedCall{
		{"Ask", func(t testing.TB, c *simtest.Cluster, id string) {
			require.Equal(t, 200, c.Ask("search: "+id+", group: g").Status)
		}},
		{"Expect", func(_ testing.TB, c *simtest.Cluster, id string) {
			c.Search(simtest.Search{ID: id, Group: "g"}).Wait()
			c.Expect(scenario.Expression(id + ".status == 200"))
		}},
		{"PutGroup", func(t testing.TB, c *simtest.Cluster, _ string) {
			require.Equal(t, 200, c.PutGroup("m1", simtest.Group{Name: "g", NodeLimit: 3}).Wait().Status)
		}},
		{"Pause", func(_ testing.TB, c *simtest.Cluster, _ string) {
			fault := c.Pause("d1")
			time.Sleep(10 * time.Millisecond)
			c.End(fault)
			time.Sleep(10 * time.Millisecond)
		}},
	}
}

func TestLateCallsAllocateNoMoreThanEarlyOnes(t *testing.T) {
	testenv.Slow(t)
	const measured = 50
	for _, call := range repeatedCalls() {
		t.Run(call.name, func(t *testing.T) {
			r := simtest.Run(t, simtest.Options{Scenario: twoNodesAndAGroup}, func(c *simtest.Cluster) {
				rounds := 0
				bytesOf := func(n int) float64 {
					var before, after runtime.MemStats
					runtime.ReadMemStats(&before)
					for range n {
						rounds++
						call.do(t, c, fmt.Sprint("s", rounds))
					}
					runtime.ReadMemStats(&after)
					return float64(after.TotalAlloc - before.TotalAlloc)
				}
				// Take the least of several periods, because lists grow in steps.
				least := func() float64 { return min(bytesOf(measured), bytesOf(measured), bytesOf(measured)) }
				early := least()
				bytesOf(500)
				require.Less(t, least(), 1.3*early)
			})
			require.Equal(t, check.Passed, r.Verdict)
		})
	}
}

// BenchmarkLongTest reports the time per call, which must not grow with the number of calls.
func BenchmarkLongTest(b *testing.B) {
	for _, call := range repeatedCalls() {
		for _, calls := range []int{1000, 4000} {
			b.Run(fmt.Sprint(call.name, "/", calls), func(b *testing.B) {
				for b.Loop() {
					r := simtest.Run(b, simtest.Options{Scenario: twoNodesAndAGroup}, func(c *simtest.Cluster) {
						for i := range calls {
							call.do(b, c, fmt.Sprint("s", i))
						}
					})
					require.Equal(b, check.Passed, r.Verdict)
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*calls), "µs/call")
			})
		}
	}
}
