package simtest_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

// nextLine returns the place of the line after its call.
func nextLine() string {
	_, file, line, _ := runtime.Caller(1)
	return fmt.Sprintf("%s:%d", filepath.Base(file), line+1)
}

// waitForever stores where it waits. TestMain allows its goroutine to stay.
func waitForever(line *atomic.Value) {
	line.Store(nextLine())
	<-make(chan struct{})
}

func TestStuckFunctionFailsWithItsLine(t *testing.T) {
	var line atomic.Value
	forever := func(*simtest.Cluster) { waitForever(&line) }
	inLibrary := func(c *simtest.Cluster) {
		line.Store(nextLine())
		c.Search(simtest.Search{Takes: time.Minute}).Wait()
	}
	rows := []struct {
		name   string
		body   func(*simtest.Cluster)
		plugin func(context.Context, string) simtest.Plugin
	}{
		{"in the test", forever, nil},
		{"in a library", inLibrary, nil},
		{"with a plugin", forever, func(context.Context, string) simtest.Plugin { return simtest.Plugin{} }},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r, _ := recorded(simtest.Options{Scenario: small, Limit: time.Second, Plugin: row.plugin}, row.body)

			said := r.text.String()
			require.Contains(t, said, "has not returned after 1s of simulated time (Options.Limit), and waits at "+line.Load().(string))
			require.NotContains(t, said, "the function returned")
			require.NotContains(t, said, "stop the client")
		})
	}
}

func TestLongWaitGetsOneLineUnlessALimitIsSet(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var line string
	stderrWith := func(limit, sleep time.Duration) string {
		file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
		require.NoError(t, err)
		defer file.Close()
		original := os.Stderr
		os.Stderr = file
		defer func() { os.Stderr = original }()

		simtest.Run(t, simtest.Options{Scenario: "cluster: {nodes: 1}", Limit: limit}, func(*simtest.Cluster) {
			line = nextLine()
			time.Sleep(sleep)
		})

		text, err := os.ReadFile(file.Name())
		require.NoError(t, err)
		return string(text)
	}

	require.Empty(t, stderrWith(24*time.Hour, 2*time.Hour+time.Second))
	require.Empty(t, stderrWith(0, 2*time.Hour))
	want := "simtest: after 2h0m0s of simulated time, the test function waits at " + line +
		" (sleep); it fails after 24h0m0s, unless you set Options.Limit\n"
	require.Equal(t, want, stderrWith(0, 4*time.Hour+time.Second))
}
