package size

import "time"

// OnSimulation makes Answer call f before each simulation.
func (q *Question) OnSimulation(f func()) { q.onSimulation = f }

// StopFullRunsAfter replaces the real time for which a full run may make no progress.
func (q *Question) StopFullRunsAfter(d time.Duration) { q.maxStandstill = d }
