package wire

import "time"

// ContextCounts counts reader contexts. A reader context is the state that a scroll or a point in time
// keeps on one shard.
type ContextCounts struct {
	Scrolls, Points ContextCount
}

// ContextCount counts the reader contexts of either scrolls or points in time.
type ContextCount struct {
	Open, Closed int
	Time         time.Duration // Time is the total lifetime of the closed contexts.
}
