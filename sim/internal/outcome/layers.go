package outcome

// Layers returns the metrics that a stacked chart of these counts shows, from the bottom to the top, with the labels
// for its legend. Each finished search is in exactly one of them. The first is always there, and the others only if
// they are not 0. The 429s are split by cause, unless some have no known cause.
func (c Counts) Layers() []Metric {
	m := &Metrics
	causes := map[string][]Metric{
		m.Throttled.Name: {m.NodeLimit, m.QueueFull, m.SharedLimit, m.OwnerUnavailable},
		m.Rejected.Name:  {m.ResourceLimit, m.FullPool},
	}
	var all []Metric
	for _, ending := range Endings() {
		switch {
		case causes[ending.Name] != nil && m.OtherCause.Of(c) == 0:
			for _, cause := range causes[ending.Name] {
				cause.Label = ending.Label + ": " + cause.Label
				all = append(all, cause)
			}
			continue
		case ending.Name == m.ServedInFull.Name && ending.Of(c) == m.Served.Of(c):
			ending.Label = m.Served.Label
		case ending.Name == m.OnlyTimedOut.Name && m.Partial.Of(c) == 0:
			ending.Label = m.TimedOut.Label
		}
		all = append(all, ending)
	}
	return append(all[:1], c.NonZero(all[1:])...)
}

// Has reports whether the metric counts the searches that have an outcome.
func (m Metric) Has(o Outcome) bool {
	var one Counts
	one.By[o] = 1
	return m.Of(one) > 0
}
