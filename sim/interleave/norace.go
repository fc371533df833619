//go:build !race

package interleave

const detectsRaces = false

func dataRaces() int { return 0 }

func withoutRaceDetector(f func()) { f() }

func withRaceDetector(f func()) { f() }
