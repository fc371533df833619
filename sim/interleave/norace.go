//go:build !race

package interleave

func dataRaces() int { return 0 }
