package netsim

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Sighting is one occurrence of the pattern of a Search.
type Sighting struct {
	Flow
	// At is when the end of the pattern was sent.
	At time.Time
	// Offset is the position of the pattern in the direction of the stream, or in the
	// datagram.
	Offset int64
	// Next is the text that follows the pattern, up to 8 KiB. It extends at most to the end of the
	// write in which the pattern ended. If the pattern was split over writes, Next is shorter than the pattern.
	Next string
}

// String returns the sighting in one line.
func (s Sighting) String() string {
	what := "a datagram"
	if s.Stream != 0 {
		what = fmt.Sprintf("stream %d", s.Stream)
	}
	return fmt.Sprintf("%s :%d -> %s :%d, byte %d of %s, at %s",
		s.From, s.FromPort, s.To, s.ToPort, s.Offset, what, s.At.UTC().Format("15:04:05.000000000"))
}

// maxSightings bounds the sightings that a Search keeps. It still counts the others.
const maxSightings = 100

// maxNext bounds [Sighting.Next]. It has room for the longest username, even if JSON escapes each byte.
const maxNext = 8 << 10

// Search is a Tap that looks for a pattern in every datagram and in every direction of
// every stream. It also finds a pattern that is split over several writes.
type Search struct {
	pattern []byte
	between func(from, to string) bool

	mu    sync.Mutex
	found []Sighting
	count uint64
}

// NewSearch returns a search for a pattern. It looks only at messages between hosts for
// which between returns true; nil means all. The pattern must not be empty.
func NewSearch(pattern []byte, between func(from, to string) bool) (*Search, error) {
	if len(pattern) == 0 {
		return nil, errors.New("netsim: the search pattern is empty")
	}
	if between == nil {
		between = func(string, string) bool { return true }
	}
	return &Search{pattern: bytes.Clone(pattern), between: between}, nil
}

// Found returns the first 100 sightings and the total number.
func (s *Search) Found() ([]Sighting, uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Sighting(nil), s.found...), s.count
}

// Stream implements Tap.
func (s *Search) Stream(flow Flow) func([]byte) {
	if !s.between(flow.From, flow.To) {
		return nil
	}
	tail := make([]byte, 0, 2*(len(s.pattern)-1))
	return (&streamSearch{search: s, flow: flow, tail: tail}).see
}

// Datagram implements Tap.
func (s *Search) Datagram(flow Flow, b []byte) {
	if s.between(flow.From, flow.To) {
		s.look(flow, b, 0)
	}
}

// look records every occurrence of the pattern in b. offset is the position of b.
func (s *Search) look(flow Flow, b []byte, offset int64) {
	for {
		i := bytes.Index(b, s.pattern)
		if i < 0 {
			return
		}
		next := b[i+len(s.pattern):]
		s.note(Sighting{Flow: flow, At: time.Now(), Offset: offset + int64(i), Next: string(next[:min(len(next), maxNext)])})
		b, offset = b[i+1:], offset+int64(i)+1
	}
}

func (s *Search) note(sighting Sighting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count++
	if len(s.found) < maxSightings {
		s.found = append(s.found, sighting)
	}
}

// streamSearch searches one direction of a stream. To find a pattern that is split over writes, it
// keeps the last len(pattern)-1 bytes in tail.
type streamSearch struct {
	search *Search
	flow   Flow
	tail   []byte
	seen   int64 // number of bytes so far
}

func (s *streamSearch) see(b []byte) {
	keep := len(s.search.pattern) - 1
	// First search the tail together with the next keep bytes, where any occurrence that starts in the
	// tail must end. Each part alone is shorter than the pattern, so no occurrence is found twice.
	seam := append(s.tail, b[:min(keep, len(b))]...)
	s.search.look(s.flow, seam, s.seen-int64(len(s.tail)))
	if len(b) > keep {
		s.search.look(s.flow, b, s.seen)
		seam = append(s.tail[:0], b[len(b)-keep:]...)
	} else if len(seam) > keep {
		seam = append(s.tail[:0], seam[len(seam)-keep:]...)
	}
	s.tail = seam
	s.seen += int64(len(b))
}
