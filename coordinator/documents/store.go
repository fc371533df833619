package documents

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
)

// Capacity is the usual size of a store, in bytes. It is enough for tests, and small enough not to
// exhaust the memory of the machine that runs them.
const Capacity = 64 << 20

// Store has the documents and mappings of all indices. It is safe for concurrent use.
type Store struct {
	capacity int

	mu      sync.Mutex
	used    int
	indices map[string]*index // indices has the documents and mapping of each index, keyed by index UUID.
	readers map[string]*reader

	mappingBytes, readerBytes int
	// pins counts the open scrolls and points in time that refer to each document.
	pins map[*Document]int
}

type index struct {
	mapping mapping
	// documents has the latest version of each document. A deleted one remains as a tombstone with a nil
	// Source, so that its version number continues if it is written again.
	documents map[key]*Document
	nextSeqNo map[int]int64 // nextSeqNo maps a shard number to the sequence number of its next write.
	visible   []*Document   // visible has the documents that searches see: those at the last refresh.
	stale     bool          // stale is true if there was a write since the last refresh.

	mappingBytes int
}

type key struct {
	shard int
	id    string
}

// Document is one version of a document. It must not be changed.
type Document struct {
	Index, ID, Routing string
	Shard              int
	Version, SeqNo     int64
	Source             []byte // Source is the JSON exactly as it was written.
	values             []value
}

// size estimates a document's memory, which counts against the store's capacity.
func (d *Document) size() int {
	if d == nil {
		return 0
	}
	return len(d.Source) + len(d.ID) + len(d.Routing) + valueBytes*len(d.values) + 128
}

// NewStore returns an empty store with a capacity in bytes.
func NewStore(capacity int) *Store {
	return &Store{
		capacity: capacity,
		indices:  map[string]*index{},
		readers:  map[string]*reader{},
		pins:     map[*Document]int{},
	}
}

// Has reports whether searches of an index return stored documents, rather than the synthetic hits that
// data nodes generate. They do if a client has created the index or has written to it. A nil store
// returns false.
func (s *Store) Has(x *cluster.Index) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return x.Mapping != "" || len(s.indexLocked(x).documents) > 0
}

func (s *Store) indexLocked(x *cluster.Index) *index {
	if s.indices[x.UUID] == nil {
		m := newMapping()
		// merge cannot fail: CheckMapping validated x.Mapping when the index was created.
		_ = m.merge("", Decode([]byte(x.Mapping)))
		s.indices[x.UUID] = &index{mapping: m, documents: map[key]*Document{}, nextSeqNo: map[int]int64{}}
	}
	return s.indices[x.UUID]
}

// Drop frees the documents of an index that was deleted.
func (s *Store) Drop(x *cluster.Index) {
	s.mu.Lock()
	defer s.mu.Unlock()
	in := s.indices[x.UUID]
	if in == nil {
		return
	}
	for _, d := range in.documents {
		s.used -= d.size()
	}
	s.setMappingLocked(in, nil)
	delete(s.indices, x.UUID)
}

func keyOf(x *cluster.Index, id, routing string) key {
	return key{coordinator.ShardOf(cmp.Or(routing, id), x.Shards()), id}
}

// Get returns the newest version of a document, or nil.
func (s *Store) Get(x *cluster.Index, id, routing string) *Document {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.indexLocked(x).documents[keyOf(x, id, routing)]; d != nil && d.Source != nil {
		return d
	}
	return nil
}

// Write is a change of one document.
type Write struct {
	Action      string // Action is index, create, update or delete.
	ID, Routing string
	Source      []byte // Source is the document or, for an update, the fields to change.
	// Upsert is the document that an update creates if none exists. If Upsert is nil, such an update fails.
	Upsert []byte
	Always bool // Always makes an update write a new version even if it changes nothing.

	// IfSeqNo and IfTerm make the write conditional on the document's current sequence number and
	// primary term. Set both or neither.
	IfSeqNo, IfTerm *int64
	// If VersionType is external or external_gte, the document gets Version as its version number. If
	// VersionType is empty, the previous version number is incremented.
	VersionType string
	Version     int64
}

// Written is the outcome of a write.
type Written struct {
	*Document
	Result string // Result is created, updated, deleted, not_found or noop.
}

// Write changes a document, and adds its new fields to the mapping.
func (s *Store) Write(x *cluster.Index, w Write) (Written, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	in, k := s.indexLocked(x), keyOf(x, w.ID, w.Routing)
	old := cmp.Or(in.documents[k], &Document{})
	source, result, err := w.apply(old)
	if err != nil || result == "noop" {
		return Written{old, result}, err
	}

	d := &Document{
		Index:   x.Name,
		ID:      w.ID,
		Routing: w.Routing,
		Shard:   k.shard,
		Version: old.Version + 1,
		SeqNo:   in.nextSeqNo[k.shard],
		Source:  bytes.Clone(source),
	}
	if w.VersionType != "" {
		d.Version = w.Version
	}
	p := parser{mapping: in.mapping, document: d}
	if w.Action != "delete" {
		if err := p.parse(); err != nil {
			return Written{}, err
		}
	}

	// Both capacities are checked before the mapping or the document is stored, so that a rejected write
	// changes neither.
	used := s.used + d.size() - in.documents[k].size()
	if used > s.capacity {
		return Written{}, errFull("documents", used, s.capacity,
			"wlmsim keeps documents in memory, so delete some documents or indices")
	}
	if p.cloned {
		if err := s.checkMappingsLocked(p.mapping.size() - in.mappingBytes); err != nil {
			return Written{}, err
		}
		s.setMappingLocked(in, p.mapping)
	}

	s.used = used
	in.documents[k] = d
	in.stale = true
	in.nextSeqNo[k.shard]++
	return Written{d, result}, nil
}

// apply computes the document's new source and the [Written.Result] of the write, without storing
// anything. The source is nil for a deletion or a no-op.
func (w *Write) apply(old *Document) (source []byte, result string, err error) {
	exists := old.Source != nil
	switch why := w.conflict(old); {
	case w.Action == "update" && !exists && w.Upsert == nil:
		return nil, "", cluster.Errorf(Missing, "[%s]: document missing", w.ID)
	case why != "":
		return nil, "", cluster.Errorf(Conflict, "[%s]: version conflict, %s", w.ID, why)
	case w.Action == "delete" && exists:
		return nil, "deleted", nil
	case w.Action == "delete":
		return nil, "not_found", nil
	case w.Action == "update" && exists:
		merged := overlay(Decode(old.Source), Decode(w.Source))
		if !w.Always && reflect.DeepEqual(merged, Decode(old.Source)) {
			return nil, "noop", nil
		}
		return encode(merged), "updated", nil
	case w.Action == "update":
		return w.Upsert, "created", nil
	case exists:
		return w.Source, "updated", nil
	}
	return w.Source, "created", nil
}

// conflict returns the reason why the write has a version conflict with old, or "" if it has none.
func (w *Write) conflict(old *Document) string {
	switch {
	case w.Action == "create" && old.Source != nil:
		return fmt.Sprintf("document already exists (current version [%d])", old.Version)
	case w.IfSeqNo != nil && old.Source == nil:
		return fmt.Sprintf("required seqNo [%d], primary term [%d]. but no document was found", *w.IfSeqNo, *w.IfTerm)
	case w.IfSeqNo != nil && (*w.IfSeqNo != old.SeqNo || *w.IfTerm != 1):
		return fmt.Sprintf(
			"required seqNo [%d], primary term [%d]. current document has seqNo [%d] and primary term [1]",
			*w.IfSeqNo, *w.IfTerm, old.SeqNo)
	case w.VersionType == "external" && old.ID != "" && w.Version <= old.Version:
		return fmt.Sprintf("current version [%d] is higher or equal to the one provided [%d]", old.Version, w.Version)
	case w.VersionType == "external_gte" && w.Version < old.Version:
		return fmt.Sprintf("current version [%d] is higher than the one provided [%d]", old.Version, w.Version)
	}
	return ""
}

// overlay applies a partial update. If old and change are both objects, it merges change into old
// recursively, in place. Otherwise it returns change.
func overlay(old, change any) any {
	into, was := old.(object)
	from, is := change.(object)
	if !was || !is {
		return change
	}
	for name, v := range from {
		into[name] = overlay(into[name], v)
	}
	return into
}

// View is an immutable snapshot of an index's mapping and searchable documents.
type View struct {
	Index *cluster.Index
	// Filter, unless nil, is an extra query that hits must match, such as the filter of an index alias.
	Filter    any
	mapping   mapping
	documents []*Document // documents is sorted by shard, then by sequence number.
}

// Len returns the number of documents.
func (v View) Len() int { return len(v.documents) }

// View returns a snapshot of an index for a search. It refreshes the index first, unless automatic
// refreshes are disabled.
func (s *Store) View(x *cluster.Index) View {
	if RefreshesItself(x) {
		s.Refresh(x)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	in := s.indexLocked(x)
	return View{Index: x, mapping: in.mapping, documents: in.visible}
}

// RefreshesItself reports whether searches see the writes to an index without [Store.Refresh].
func RefreshesItself(x *cluster.Index) bool { return x.Settings["refresh_interval"] != "-1" }

// Refresh makes all writes to an index visible to searches.
func (s *Store) Refresh(x *cluster.Index) {
	s.mu.Lock()
	defer s.mu.Unlock()
	in := s.indexLocked(x)
	if !in.stale {
		return
	}
	in.visible, in.stale = nil, false
	for _, d := range in.documents {
		if d.Source != nil {
			in.visible = append(in.visible, d)
		}
	}
	slices.SortFunc(in.visible, func(a, b *Document) int {
		return cmp.Or(a.Shard-b.Shard, cmp.Compare(a.SeqNo, b.SeqNo))
	})
}
