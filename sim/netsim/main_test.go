package netsim_test

import (
	"flag"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/netsim"
)

func TestMain(m *testing.M) {
	flag.Parse()
	if testenv.Soak() {
		check(flag.Set("rapid.checks", "20000"))
	}
	goleak.VerifyTestMain(m)
}

// inBubble runs f in a bubble with a network that is closed afterwards. The test fails
// if a goroutine is left.
func inBubble(t testing.TB, cfg netsim.Config, f func(*netsim.Network)) {
	t.Helper()
	defer synctest.Guard(testenv.Seed(t))()
	err := bubble.Run(func() {
		n, err := netsim.New(cfg)
		if err != nil {
			panic(err)
		}
		defer n.Close()
		f(n)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// must returns v and panics on an error.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// exactly returns faults with a fixed latency.
func exactly(d time.Duration) netsim.Faults {
	return netsim.Faults{Latency: &netsim.Range{Min: d, Max: d}}
}
