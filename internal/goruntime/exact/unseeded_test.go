package exact_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// make check-patch uses the overlay, which by default fixes the runtime's seed. Its tests must still
// see other orders in each process, as in a normal build.
func TestOrdersVaryWithARandomStartUpSeed(t *testing.T) {
	const child = "WLMSIM_TEST_PRINT_ORDER"
	if os.Getenv(child) != "" {
		fmt.Println(orderAtStart)
		os.Exit(0)
	}
	t.Setenv(child, "1")
	t.Setenv("WLMSIM_STARTUP_SEED", "random")
	var seen [2][]byte
	for i := range seen {
		var err error
		seen[i], err = exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$").Output()
		require.NoError(t, err)
	}
	require.NotEqual(t, string(seen[0]), string(seen[1]))
}

// orderAtStart is taken on the first thread, before the choice of a thread could vary it.
var orderAtStart = slices.Collect(maps.Keys(maps.Collect(slices.All(make([]bool, 100)))))
