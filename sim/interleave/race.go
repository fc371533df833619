//go:build race

package interleave

import "runtime"

const detectsRaces = true

// dataRaces returns the number of races that the race detector has reported.
func dataRaces() int { return runtime.RaceErrors() }

// withoutRaceDetector hides the atomic operations of f from the race detector.
func withoutRaceDetector(f func()) {
	runtime.RaceDisable()
	defer runtime.RaceEnable()
	f()
}

// withRaceDetector undoes [withoutRaceDetector] for a call of f.
func withRaceDetector(f func()) {
	runtime.RaceEnable()
	defer runtime.RaceDisable()
	f()
}
