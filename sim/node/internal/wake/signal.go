package wake

import "sync"

// Signal wakes any number of goroutines when something has changed. To miss no change, call Next first,
// then read the state, and only then wait on the channel. Any goroutine may call the methods.
type Signal struct {
	mu sync.Mutex
	ch chan struct{}
}

// NewSignal returns a signal. The zero value cannot be used.
func NewSignal() *Signal { return &Signal{ch: make(chan struct{})} }

// Next returns a channel that is closed at the next change.
func (s *Signal) Next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ch
}

// Fire announces a change.
func (s *Signal) Fire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.ch)
	s.ch = make(chan struct{})
}
