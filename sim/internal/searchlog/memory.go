package searchlog

import (
	"fmt"
	"io"
	"runtime/debug"

	"github.com/wlmsim/wlmsim/internal/memwatch"
)

// manySearches is the length from which growing the list of searches is a huge allocation.
const manySearches = 500_000

// bytesPerSearch is the size of a [Search] and of the row of a trace that callers make from it.
const bytesPerSearch = 48 + 112

// hasRoom reports whether another search fits in memory. If not, the input ends with an error.
func (r *reader) hasRoom() bool {
	if n := len(r.Searches); n >= manySearches && n == cap(r.Searches) && r.input.err == nil {
		Reclaim(n)
		if err := memwatch.CheckRoom(int64(n) * bytesPerSearch); err != nil {
			r.input.err = fmt.Errorf("after %d searches: %w; use a shorter period", n, err)
		}
	}
	return r.input.err == nil
}

// Reclaim returns garbage to the system before a slice for this many searches is allocated. The
// runtime collects only after a huge allocation, when the peak has been reached.
func Reclaim(searches int) {
	if searches >= manySearches {
		debug.FreeOSMemory()
	}
}

// abortableReader fails once err is set.
type abortableReader struct {
	from io.Reader
	err  error
}

func (a *abortableReader) Read(p []byte) (int, error) {
	if a.err != nil {
		return 0, a.err
	}
	return a.from.Read(p)
}
