package queue_test

import (
	"runtime"
	"testing"
)

// The simulations that the model is compared with get one processor, as in commands. With more,
// waking them takes as much CPU time as simulating.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	m.Run()
}
