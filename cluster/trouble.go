package cluster

import "time"

// Trouble is a failure that a test has injected into searches. OpenSearch has no such thing. It is part of
// the state so that all nodes count down Next together.
type Trouble struct {
	ID    string        `json:"id"`
	Kind  string        `json:"kind"`
	Next  int           `json:"next,omitempty"`  // Next is the number of searches still to affect, or 0 for no limit.
	User  string        `json:"user,omitempty"`  // User, unless "", restricts it to one user.
	Share float64       `json:"share"`           // Share is the affected fraction of searches, in (0, 1].
	Until int64         `json:"until,omitempty"` // Until is the end in epoch milliseconds, or 0 for none.
	Takes time.Duration `json:"takes,omitempty"` // Takes is the duration of a slow search.
}

// Trouble returns the injected failure that is in force at a time, or nil.
func (s *State) Trouble(now time.Time) *Trouble {
	if s.trouble == nil || s.trouble.Until != 0 && now.UnixMilli() >= s.trouble.Until {
		return nil
	}
	return s.trouble
}

// PutTrouble replaces the injected failure. A nil Trouble ends it.
type PutTrouble struct {
	Trouble *Trouble `json:"trouble"`
}

// Validate implements [Command].
func (c *PutTrouble) Validate() error { return nil }

func (c *PutTrouble) apply(s *State) error {
	s.trouble = cloneOf(c.Trouble)
	return nil
}

// CountTrouble decrements [Trouble.Next] for one search. It fails with [ResourceNotFound] if other searches
// have used up the count, or the injected failure was replaced.
type CountTrouble struct {
	ID string `json:"id"`
}

// Validate implements [Command].
func (c *CountTrouble) Validate() error { return nil }

func (c *CountTrouble) apply(s *State) error {
	if s.trouble == nil || s.trouble.ID != c.ID {
		return Errorf(ResourceNotFound, "injected failure [%s] has ended", c.ID)
	}
	s.trouble = cloneOf(s.trouble)
	if s.trouble.Next--; s.trouble.Next <= 0 {
		s.trouble = nil
	}
	return nil
}
