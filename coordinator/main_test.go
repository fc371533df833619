package coordinator_test

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rounds returns how often to try a race: full if WLMSIM_SOAK=1, and reduced
// otherwise.
func rounds(reduced, full int) int {
	if testenv.Soak() {
		return full
	}
	return reduced
}
