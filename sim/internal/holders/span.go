package holders

import "time"

// span has the first and the last of some times of the file. The zero value has none.
type span struct {
	first, last time.Duration
	hasTimes    bool
}

func (s *span) include(at time.Duration) {
	if !s.hasTimes {
		*s = span{first: at, last: at, hasTimes: true}
	}
	s.first, s.last = min(s.first, at), max(s.last, at)
}

func (s *span) add(other span) {
	if other.hasTimes {
		s.include(other.first)
		s.include(other.last)
	}
}

// seconds returns the two times as an explanation has them.
func (s *span) seconds() (first, last *float64) {
	return new(s.first.Seconds()), new(s.last.Seconds())
}
