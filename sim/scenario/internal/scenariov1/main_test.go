package scenariov1_test

import (
	"os"
	"runtime"
	"testing"
)

// Simulations get one processor, as in commands. With more, waking the others adds a quarter to
// their CPU time.
func TestMain(m *testing.M) {
	if os.Getenv("WLMSIM_SOAK") == "" {
		runtime.GOMAXPROCS(1)
	}
	m.Run()
}
