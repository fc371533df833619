package cluster

import "time"

// Trouble is what a test has asked the cluster to do to searches. OpenSearch has no such thing.
// It is part of the state so that all nodes count it down together.
type Trouble struct {
	ID    string        `json:"id"`
	Kind  string        `json:"kind"`
	Next  int           `json:"next,omitempty"`  // searches that are left; 0: no limit
	User  string        `json:"user,omitempty"`  // "": everybody
	Share float64       `json:"share"`           // of the searches, over 0 and up to 1
	Until int64         `json:"until,omitempty"` // epoch milliseconds; 0: no limit
	Takes time.Duration `json:"takes,omitempty"` // a slow search
}

// Trouble returns the trouble that lasts at a time, or nil.
func (s *State) Trouble(now time.Time) *Trouble {
	if s.trouble == nil || s.trouble.Until != 0 && now.UnixMilli() >= s.trouble.Until {
		return nil
	}
	return s.trouble
}

// PutTrouble replaces the trouble; nil ends it.
type PutTrouble struct {
	Trouble *Trouble `json:"trouble"`
}

// Validate implements [Command].
func (c *PutTrouble) Validate() error { return nil }

func (c *PutTrouble) apply(s *State) error {
	s.trouble = cloneOf(c.Trouble)
	return nil
}

// CountTrouble takes one search off [Trouble.Next]. It fails with [ResourceNotFound] if other
// searches have taken the last, or the trouble was replaced.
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
