// Package splitmix is the splitmix64 generator behind a run's random choices.
//
// Start with [Stream]. Each component derives its own from the run's seed, so that a new
// choice in one place changes nothing elsewhere.
//
//	source := splitmix.Root(seed).Named("load", name).At(number).Source()
//	node := source.UpTo(2)
package splitmix
