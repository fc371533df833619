package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// These are the outcomes of searches other than a 429, by their names in a result.
const (
	served  = "served"
	partial = "partial" // A partial search also counts as served.
	gaveUp  = "gave_up"
	failed  = "failed"
)

// unreachable counts refused connections. No node has seen those searches, so the count is printed, but not
// compared with the replay.
const unreachable = "unreachable"

// These are the causes of a 429.
const (
	nodeLimit        = "node_limit"
	sharedLimit      = "shared_limit"
	ownerUnavailable = "owner_unavailable"
	otherCause       = "other_cause"
)

// outcome is how a search ended. A 429 is counted by its cause and its user. Other outcomes have no user.
type outcome struct{ name, user string }

func throttled(user, cause string) outcome { return outcome{cause, user} }

// counts has the number of searches that had each outcome.
type counts map[outcome]int

func (c counts) total429s() (total int) {
	for o, n := range c {
		if o.user != "" {
			total += n
		}
	}
	return total
}

// withoutUsers returns the counts as if one user had sent all searches.
func (c counts) withoutUsers() counts {
	merged := counts{}
	for o, n := range c {
		if o.user != "" {
			o.user = "anyone"
		}
		merged[o] += n
	}
	return merged
}

// matches reports whether a replay has the counts c of the live clients, within a tolerance in percent. The 429s of
// one user and cause have the tolerance of all 429s.
func (c counts) matches(replayed counts, percent int) bool {
	if 100*distance(c.total429s(), replayed.total429s()) > percent*c.total429s() {
		return false
	}
	for _, o := range slices.Concat(slices.Collect(maps.Keys(c)), slices.Collect(maps.Keys(replayed))) {
		whole := c[o]
		if o.user != "" {
			whole = c.total429s()
		}
		if o.name != unreachable && 100*distance(c[o], replayed[o]) > percent*whole {
			return false
		}
	}
	return true
}

func distance(a, b int) int { return max(a-b, b-a) }

// String returns a text such as "alice node_limit 3, served 20".
func (c counts) String() string {
	var parts []string
	for o, n := range c {
		if n > 0 {
			parts = append(parts, strings.TrimSpace(fmt.Sprint(o.user, " ", o.name, " ", n)))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
