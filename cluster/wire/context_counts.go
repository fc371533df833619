package wire

import "time"

// ContextCounts counts the reader contexts of scrolls and points in time, one per shard.
type ContextCounts struct {
	Scrolls, Points ContextCount
}

// ContextCount counts the reader contexts of one kind.
type ContextCount struct {
	Open, Closed int
	Time         time.Duration // Time is the total lifetime of the closed contexts.
}
