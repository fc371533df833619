package control

import (
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
)

// String returns the counts in one line, such as "2 served, 8 throttled (429: over the node limit), 0 errors".
// The other outcomes appear only if a search had them. No search is counted twice.
func (s Searches) String() string {
	c, m := s.Counts(), &outcome.Metrics
	served := m.Served
	if s.Partial+s.TimedOut > 0 {
		served = m.ServedInFull
	}
	parts := []string{c.List([]outcome.Metric{served})}
	addIfAny := func(count int, text string) {
		if count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count, text))
		}
	}

	addIfAny(m.Partial.Of(c), "served with partial results")
	if s.PartialTimedOut > 0 {
		addIfAny(m.OnlyTimedOut.Of(c), "timed out without a shard failure")
	} else {
		addIfAny(m.TimedOut.Of(c), "timed out")
	}

	parts = append(parts, fmt.Sprintf("%d throttled", s.Throttled)+describe429s(m.Throttled.Of(c), []cause{
		{m.NodeLimit.Of(c), "over the node limit"},
		{m.QueueFull.Of(c), "with the request queue full"},
		{m.SharedLimit.Of(c), "over the shared limit"},
		{m.OwnerUnavailable.Of(c), "with the shared limit's owner unavailable"},
	}))
	addIfAny(m.Rejected.Of(c), "rejected"+describe429s(m.Rejected.Of(c), []cause{
		{m.ResourceLimit.Of(c), "over a resource limit"},
		{m.FullPool.Of(c), "from a full thread pool"},
	}))

	parts = append(parts, english.Count(m.Errors.Of(c), "error")+describeErrors(c))
	addIfAny(m.GaveUp.Of(c), "canceled by the client")
	addIfAny(m.InFlight.Of(c), "in flight")
	return strings.Join(parts, ", ")
}

// cause is a number of searches, and the reason why they got 429.
type cause struct {
	count int
	text  string
}

// describe429s returns a remark such as " (429: 3 over the node limit, 2 over the shared limit)", or "" if total
// is 0. The counts of the known causes can add up to less than total.
func describe429s(total int, known []cause) string {
	if total == 0 {
		return ""
	}
	var parts []string
	unknown := total
	for _, c := range known {
		if c.count == total {
			return " (429: " + c.text + ")"
		}
		if c.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", c.count, c.text))
			unknown -= c.count
		}
	}
	if parts == nil {
		return " (429)"
	}
	if unknown > 0 {
		parts = append(parts, fmt.Sprintf("%d for another or an unknown reason", unknown))
	}
	return " (429: " + strings.Join(parts, ", ") + ")"
}

// describeErrors returns a remark such as " (3 got no response, 2 got status 503)", or "" if no error has a
// known cause.
func describeErrors(c outcome.Counts) string {
	if c.ListErrors() == "" {
		return ""
	}
	var parts []string
	for _, m := range c.NonZero(outcome.ErrorCauses()) {
		got := m.Label
		if m.Name == outcome.Metrics.OtherError.Name {
			got = "another or an unknown error"
		}
		parts = append(parts, fmt.Sprintf("%d got %s", m.Of(c), got))
	}
	return " (" + strings.Join(parts, ", ") + ")"
}
