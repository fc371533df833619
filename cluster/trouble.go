package cluster

import "time"

// Trouble is an injected failure: it makes searches fail or run slowly, for testing. OpenSearch has no
// equivalent. It is part of the cluster state so that all nodes count down the same Next field.
type Trouble struct {
	ID   string `json:"id"`
	Kind string `json:"kind"`
	// Next is the number of searches that the failure will still affect, or 0 for no limit.
	Next int `json:"next,omitempty"`
	// User, unless it is "", restricts the failure to the searches of this user.
	User string `json:"user,omitempty"`
	// Share is the fraction of searches that the failure affects, in (0, 1].
	Share float64 `json:"share"`
	// Until is when the failure ends, in epoch milliseconds, or 0 if it has no end time.
	Until int64 `json:"until,omitempty"`
	// Takes is the service time of an affected search if Kind is "slow".
	Takes time.Duration `json:"takes,omitempty"`
}

// Trouble returns the injected failure that is in force at the time now, or nil.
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

// CountTrouble records that the injected failure with this ID affects one search: it decrements
// [Trouble.Next], and ends the failure at zero. It fails with [ResourceNotFound] if other searches have
// used up the count, or the injected failure was replaced.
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
