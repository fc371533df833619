package documents

import (
	"time"
)

// Reader holds the documents that a point in time or a scroll sees. The data nodes, not the store,
// decide whether that context is still open.
type Reader struct {
	Views  []View  // A point in time keeps a view of each index.
	Result *Result // A scroll keeps the hits that it has not returned yet.
}

type reader struct {
	Reader
	pinned    Reader // This is the reader as it was opened, whose memory must be released on close.
	keepAlive time.Duration
	used      time.Time
}

// grace is how long a reader outlives its keep-alive: data nodes keep a context while it is searched.
const grace = 10 * time.Minute

// shortGrace replaces grace when readers are short of memory.
const shortGrace = 10 * time.Second

// Open keeps a reader, and forgets those that have expired.
func (s *Store) Open(id string, r Reader, keepAlive time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expireLocked(grace)
	s.closeLocked(id)
	s.readers[id] = &reader{r, r, keepAlive, time.Now()}
	s.pinLocked(r, 1)
}

// TryOpen is Open, but returns an error of kind [Full] if readers would hold too much memory.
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

// Read returns the reader with an ID, or an empty one if there is none. For a scroll it returns the next
// page of hits and advances. The keep-alive restarts, and never gets shorter.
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
		if len(r.Result.Hits) == 0 { // many clients never clear a scroll that they have read
			s.pinLocked(r.pinned, -1)
			r.pinned, r.Result.Hits = Reader{}, nil
		}
	}
	return read
}

// Close forgets a reader.
func (s *Store) Close(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked(id)
}

// CloseAll forgets the readers of all scrolls if scrolls is set, and otherwise those of all points in
// time.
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
