package size

// OnSimulation makes Answer call f before each simulation.
func (q *Question) OnSimulation(f func()) { q.onSimulation = f }
