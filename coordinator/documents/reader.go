package documents

import (
	"time"
)

// Reader is the snapshot of documents behind a point in time or a scroll. Having a Reader does not mean
// that the point in time or scroll is still open: the data nodes track that in their search contexts.
type Reader struct {
	Views  []View  // Views is set for a point in time, and has a snapshot of each index.
	Result *Result // Result is set for a scroll, and has the hits that are still to be returned.
}

type reader struct {
	Reader
	// pinned is the Reader as it was when Open added its size to Store.readerBytes. The embedded Reader
	// shrinks as a scroll advances, so closing needs this copy to subtract the same amount.
	pinned    Reader
	keepAlive time.Duration
	used      time.Time
}

// grace is how long the store retains the snapshot (Reader) of a scroll or point in time after its
// keep-alive has run out. A search can outlast the keep-alive, because data nodes do not expire a search
// context that is in use, and such a search reads the snapshot only when it finishes.
const grace = 10 * time.Minute

// shortGrace is used instead of grace to expire readers sooner when they exceed maxReaderBytes.
const shortGrace = 10 * time.Second

// Open stores the reader of a new scroll or point in time under id. It also removes expired readers.
func (s *Store) Open(id string, r Reader, keepAlive time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expireLocked(grace)
	s.closeLocked(id)
	s.readers[id] = &reader{r, r, keepAlive, time.Now()}
	s.pinLocked(r, 1)
}

// TryOpen is like [Store.Open], but enforces the memory limit for all open scrolls and points in time. If
// r does not fit, TryOpen discards it and returns an error of kind [Full].
func (s *Store) TryOpen(id string, r Reader, keepAlive time.Duration) error {
	s.Open(id, r, keepAlive)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.readerBytes > maxReaderBytes {
		s.expireLocked(shortGrace)
	}
	if wanted := s.readerBytes; wanted > maxReaderBytes {
		s.closeLocked(id)
		return errFull("search contexts", wanted, maxReaderBytes, "close some scrolls or points in time")
	}
	return nil
}

func (s *Store) expireLocked(grace time.Duration) {
	for id, r := range s.readers {
		if time.Since(r.used) > r.keepAlive+grace {
			s.closeLocked(id)
		}
	}
}

// Read returns the snapshot of the scroll or point in time id, or an empty Reader if there is none. For a
// scroll, it returns the next hits, at most page of them, and advances past them. Read also restarts the
// expiry timer, with the longer of keepAlive and the previous keep-alive.
func (s *Store) Read(id string, page int, keepAlive time.Duration) Reader {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.readers[id]
	if r == nil {
		return Reader{}
	}
	r.keepAlive = max(keepAlive, r.keepAlive)
	r.used = time.Now()
	read := r.Reader
	if r.Result != nil {
		read.Result, r.Result = r.Result.Page(0, page), r.Result.Page(page, r.Result.Total)
		if len(r.Result.Hits) == 0 {
			// The scroll is exhausted. Release its memory now, because many clients never clear a scroll.
			s.pinLocked(r.pinned, -1)
			r.pinned, r.Result.Hits = Reader{}, nil
		}
	}
	return read
}

// Close removes the reader with an ID, if there is one, and releases its memory.
func (s *Store) Close(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked(id)
}

// CloseAll closes the readers of all scrolls if scrolls is true, or of all points in time if it is false.
func (s *Store) CloseAll(scrolls bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, r := range s.readers {
		if scrolls == (r.Result != nil) {
			s.closeLocked(id)
		}
	}
}

func (s *Store) closeLocked(id string) {
	if r := s.readers[id]; r != nil {
		s.pinLocked(r.pinned, -1)
		delete(s.readers, id)
	}
}
