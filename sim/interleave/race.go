//go:build race

package interleave

import "runtime"

// dataRaces returns the number of races that the race detector has reported.
func dataRaces() int { return runtime.RaceErrors() }
