package history

import (
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// List holds many events in little memory. An [Event] takes about 300 bytes, but most of its fields are zero, or
// equal to those of an earlier event. So a list stores each distinct value once, and needs about 50 bytes per event.
//
// The zero value is an empty list. [List.Append] must not be called concurrently with another method.
type List struct {
	length int
	chunks [][]record // all chunks but the last are full

	searches table[string]
	details  table[string]
	buckets  table[bucketFields]
	counts   table[countFields]
	values   table[probe.Values]
	rests    table[Event]
}

// record is an event in a [List]. Its fields from search on are indexes in the list's tables. Fields that vary
// independently have separate tables, because one table would need an entry for each combination.
type record struct {
	at, sent       time.Duration
	search, detail uint32
	bucket         uint32
	counts         uint32
	values         uint32
	rest           uint32 // the event without the fields above, so that a new field of Event is never lost
}

type bucketFields struct {
	group  string
	bucket uint64
}

type countFields struct {
	version     uint64
	held, limit int
}

// chunkEvents is the number of events per chunk. Chunks avoid copying all events when the list grows.
const chunkEvents = 4096

// ListOf returns a list of the events.
func ListOf(events []Event) *List {
	l := &List{}
	for _, e := range events {
		l.Append(e)
	}
	return l
}

// Len returns the number of events.
func (l *List) Len() int { return l.length }

// Append adds an event at the end.
func (l *List) Append(e Event) {
	r := record{
		at: extract(&e.At), sent: extract(&e.Sent),
		search: l.searches.add(extract(&e.Search)),
		detail: l.details.add(extract(&e.Detail)),
		bucket: l.buckets.add(bucketFields{extract(&e.Group), extract(&e.Bucket)}),
		counts: l.counts.add(countFields{extract(&e.Version), extract(&e.Held), extract(&e.Limit)}),
		values: l.values.add(extract(&e.Values)),
	}
	// Store Seq relative to the index. That difference is the same for all events of a history, whereas Seq itself
	// would give each event its own entry in l.rests.
	e.Seq -= uint64(l.length)
	r.rest = l.rests.add(e)

	if l.length%chunkEvents == 0 {
		// The first chunk starts without capacity, because most lists are short.
		l.chunks = append(l.chunks, make([]record, 0, min(l.length, chunkEvents)))
	}
	last := &l.chunks[len(l.chunks)-1]
	*last = append(*last, r)
	l.length++
}

// extract returns the value of a field, and sets the field to zero.
func extract[T any](field *T) (value T) {
	value, *field = *field, value
	return value
}

// Event returns a copy of the event at index i. It panics if there is no such event.
func (l *List) Event(i int) *Event {
	// This function is short enough to be inlined, so the copy is on the caller's stack unless the caller keeps it.
	e := new(Event)
	l.unpack(i, e)
	return e
}

// unpack sets e to the event at index i.
func (l *List) unpack(i int, e *Event) {
	r := &l.chunks[i/chunkEvents][i%chunkEvents]
	*e = l.rests.all[r.rest]
	e.At, e.Sent, e.Seq = r.at, r.sent, e.Seq+uint64(i)
	e.Search, e.Detail = l.searches.all[r.search], l.details.all[r.detail]
	b, c := &l.buckets.all[r.bucket], &l.counts.all[r.counts]
	e.Group, e.Bucket = b.group, b.bucket
	e.Version, e.Held, e.Limit = c.version, c.held, c.limit
	e.Values = l.values.all[r.values]
}

// table numbers distinct values. The zero value is an empty table.
type table[T comparable] struct {
	all     []T
	indexes map[T]uint32
	last    uint32 // the result of the last call of add
}

// add returns the index of a value in t.all, and appends the value if it is new.
func (t *table[T]) add(value T) uint32 {
	if t.all == nil {
		t.indexes = map[T]uint32{}
	} else if t.all[t.last] == value { // Consecutive events often agree, and comparing is faster than hashing.
		return t.last
	}
	index, found := t.indexes[value]
	if !found {
		index = uint32(len(t.all))
		t.all, t.indexes[value] = append(t.all, value), index
	}
	t.last = index
	return index
}
