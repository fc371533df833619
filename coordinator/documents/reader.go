package documents

import (
	"maps"
	"time"
)

// Reader is what a point in time or a scroll keeps. Whether it is still open is up to the data nodes.
type Reader struct {
	Views  []View  // of a point in time
	Result *Result // of a scroll, with the hits that are left
}

type reader struct {
	Reader
	keepAlive time.Duration
	used      time.Time
}

// grace is how long a reader outlives its keep-alive: data nodes keep a context while it is searched.
const grace = 10 * time.Minute

// Open keeps a reader, and forgets those that have expired.
func (s *Store) Open(id string, r Reader, keepAlive time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.readers, func(_ string, r *reader) bool { return time.Since(r.used) > r.keepAlive+grace })
	s.readers[id] = &reader{r, keepAlive, time.Now()}
}

// Read returns a reader, which is empty if there is none, and moves a scroll on by a page of
// hits. The keep-alive restarts, and never shrinks.
func (s *Store) Read(id string, page int, keepAlive time.Duration) Reader {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.readers[id]
	if r == nil {
		return Reader{}
	}
	r.keepAlive, r.used = max(keepAlive, r.keepAlive), time.Now()
	read := r.Reader
	if r.Result != nil {
		read.Result, r.Result = r.Result.Page(0, page), r.Result.Page(page, r.Result.Total)
	}
	return read
}

// Close forgets a reader.
func (s *Store) Close(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.readers, id)
}
