package world

import (
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/node"
)

// flight is a message between two nodes that has not arrived.
type flight struct {
	node.Message
	sent time.Duration
}

// flights has the messages in flight. They are indexed by search, because thousands can wait for a paused
// node, and explaining a 429 needs only the messages of the searches that hold one bucket's permits. It
// is safe for concurrent use.
type flights struct {
	mu       sync.Mutex
	bySearch map[string][]flight // Nested and remote searches are listed under their outermost search.
	spare    [][]flight          // Emptied lists are reused, so that a message costs no allocation.
}

func newFlights() *flights { return &flights{bySearch: map[string][]flight{}} }

// begin records that a message was sent. It replaces an equal message that is still in flight.
func (f *flights) begin(m node.Message, now time.Duration) {
	search := searchname.Outermost(m.Search)
	f.mu.Lock()
	defer f.mu.Unlock()
	list := f.bySearch[search]
	if i := indexOfMessage(list, m); i >= 0 {
		list[i].sent = now
		return
	}
	if last := len(f.spare) - 1; list == nil && last >= 0 {
		list, f.spare = f.spare[last], f.spare[:last]
	}
	f.bySearch[search] = append(list, flight{m, now})
}

// end forgets a message, and returns when it was sent. It returns false if the message is not in flight.
func (f *flights) end(m node.Message) (sent time.Duration, ok bool) {
	search := searchname.Outermost(m.Search)
	f.mu.Lock()
	defer f.mu.Unlock()
	list := f.bySearch[search]
	i := indexOfMessage(list, m)
	if i < 0 {
		return 0, false
	}
	sent = list[i].sent
	last := len(list) - 1
	list[i] = list[last]
	if last > 0 {
		f.bySearch[search] = list[:last]
	} else {
		delete(f.bySearch, search)
		f.spare = append(f.spare, list[:0])
	}
	return sent, true
}

// of returns the messages in flight for the given searches. It includes those of related nested and
// remote searches; see [searchname.Outermost].
func (f *flights) of(searches []string) []flight {
	found := make([]flight, 0, len(searches))
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, search := range searches {
		found = append(found, f.bySearch[searchname.Outermost(search)]...)
	}
	return found
}

func indexOfMessage(list []flight, m node.Message) int {
	return slices.IndexFunc(list, func(f flight) bool { return f.Message == m })
}
