package threads_test

import (
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// needsOneThread is an example that relies on the order of messages which arrive together.
const needsOneThread = "3.10/a-serial-multi-search-rarely-overtakes-its-release.yaml"

func TestCheapExamplesPass(t *testing.T) {
	if testing.Short() || exact.Enabled {
		t.Skip("slow, and make run covers the deterministic build")
	}
	names, err := fs.Glob(scenarios.FS(), "*/*.yaml")
	require.NoError(t, err)
	require.Contains(t, names, needsOneThread)

	for _, name := range names {
		path := filepath.Join("../../../../scenarios", name)
		f, err := scenario.Read(path)
		require.NoError(t, err)
		isCheap := f.Explore == nil && len(f.Load) == 0
		if isCheap && name != needsOneThread {
			t.Run(name, func(t *testing.T) { simtest.Run(t, simtest.Options{File: path}, nil) })
		}
	}
}
