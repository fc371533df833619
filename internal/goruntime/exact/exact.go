package exact

import "math/rand"

// Begin makes the randomness in the process depend on the seed, until [End] is called. Call it before entering the
// run's bubble.
//
// In the deterministic build (see [Enabled]), only one run can be in progress. Begin waits until another
// goroutine's run has ended. It panics if the calling goroutine has not ended its own previous run. Inside a
// bubble, where no run can start, Begin and End do nothing.
//
// In the normal build, runs can be concurrent, and Begin only seeds the global source of math/rand. Raft and
// memberlist use that source, and all runs share it. Seeding it works only in a program with "//go:debug
// randseednop=0".
func Begin(seed uint64) { switchOn(seed) }

func seedGlobalSource(seed uint64) {
	//lint:ignore SA1019 raft and memberlist draw their jitter from the global source, and nothing else can seed it
	rand.Seed(int64(seed))
}

// End ends the run that [Begin] has started. Call it after leaving the run's bubble. In the deterministic build,
// it restores GOMAXPROCS and the settings of the garbage collector, and lets the next run begin.
func End() { switchOff() }

// Randomize makes the random numbers outside of Begin and End differ between processes, as
// they do in a normal build: those of math/rand, math/rand/v2 and new maps. Live nodes need
// it, since equal election timeouts would split every vote.
func Randomize() { switchRandom() }
