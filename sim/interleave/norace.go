//go:build !race

package interleave

func dataRaces() int { return 0 }

func withoutRaceDetector(f func()) { f() }
