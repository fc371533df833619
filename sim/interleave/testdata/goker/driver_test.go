// This file replaces main.go of the GoKer kernels; see TestGoKer.
package main

import (
	"io"
	"os"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

const yieldCount = 10

var kernels = map[string]func(){}

func register(name string, kernel func()) { kernels[name] = kernel }

// noProfile replaces the goroutine leak profile.
type noProfile struct{}

func (noProfile) WriteTo(io.Writer, int) {}

// settle replaces the sleep before the profile is written.
var settle = time.Sleep

func explore(t *testing.T, o interleave.Options) {
	o.Schedules, o.Timeout = 1000, 20*time.Second
	interleave.Test(t, o, func(testing.TB) { kernels[os.Getenv("KERNEL")]() })
}

func TestDefault(t *testing.T) { explore(t, interleave.Options{}) }
func TestOptions(t *testing.T) { explore(t, interleave.Options{EarlyTimers: true, MaxSteps: 200_000}) }

func TestPlain(t *testing.T) {
	settle = func(time.Duration) { time.Sleep(100 * time.Microsecond) }
	before := runtime.NumGoroutine()
	runs, _ := strconv.Atoi(os.Getenv("RUNS"))
	for range runs {
		kernels[os.Getenv("KERNEL")]()
	}
	for start := time.Now(); runtime.NumGoroutine() > before; time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > 3*time.Second {
			t.Fatal("goroutine leak")
		}
	}
}
