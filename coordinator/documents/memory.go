package documents

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/breaker"
)

// These constants limit the estimated memory, in bytes, of a store's mappings and of its snapshots for
// scrolls and points in time. The current documents have a separate limit, the store's capacity.
const (
	maxMappingBytes = 64 << 20
	// maxReaderBytes bounds all open scrolls and points in time, including the documents they refer to.
	maxReaderBytes = 3 * Capacity
)

// These constants estimate the memory, in bytes, of one field value, one search hit and one sort key.
const (
	valueBytes   = 32
	hitBytes     = 80
	sortKeyBytes = 64
)

// maxSkipped limits the entries of [Search.Skipped], the list of a request's ignored parts. Clients lose
// nothing by this, because the Warning header that reports the list has room for even fewer.
const maxSkipped = 200

func errFull(what string, wanted, limit int, advice string) error {
	tripped := &breaker.Error{Label: what, Wanted: int64(wanted), Limit: int64(limit)}
	return cluster.Errorf(Full, "%v: %s", tripped, advice)
}

// Memory estimates the bytes that [Search.Run] needs if every document matches.
func (s *Search) Memory(views []View) (bytes int) {
	largest := 0
	for _, v := range views {
		bytes += v.Len() * (2*hitBytes + sortKeyBytes*len(s.order))
		if s.Query != nil || s.PostFilter != nil || s.order != nil || v.Filter != nil {
			for _, d := range v.documents {
				largest = max(largest, len(d.Source))
			}
		}
	}
	// Matching or sorting may split a text field into words, which takes memory. Only one document is
	// split at a time, so add enough for the largest document.
	return bytes + valueBytes*largest
}

// Size estimates the memory of the documents in this index snapshot, in bytes.
func (v View) Size() (bytes int) {
	for _, d := range v.documents {
		bytes += d.size()
	}
	return bytes
}

// decodedBytes estimates the memory of a result of [Decode].
func decodedBytes(v any) int {
	size := valueBytes
	switch v := v.(type) {
	case object:
		size += 10 * valueBytes
		for name, inner := range v {
			size += len(name) + decodedBytes(inner)
		}
	case []any:
		for _, inner := range v {
			size += decodedBytes(inner)
		}
	default:
		size += len(textOf(v))
	}
	return size
}

func (m mapping) size() (bytes int) {
	for path, f := range m {
		bytes += len(path) + decodedBytes(f.params)
	}
	return bytes
}

// MappingSize estimates the memory of an index's mapping, in bytes. It returns 0 if the store is nil, or
// if the mapping is still the one that the index was created with, which is in the cluster state.
func (s *Store) MappingSize(x *cluster.Index) int {
	if s == nil {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if in := s.indices[x.UUID]; in != nil {
		return in.mappingBytes
	}
	return 0
}

// checkMappingsLocked returns an error if growth more bytes of mappings would exceed maxMappingBytes.
func (s *Store) checkMappingsLocked(growth int) error {
	if s.mappingBytes+growth > maxMappingBytes {
		return errFull("mappings", s.mappingBytes+growth, maxMappingBytes, "delete some indices")
	}
	return nil
}

func (s *Store) setMappingLocked(in *index, m mapping) {
	size := m.size()
	s.mappingBytes += size - in.mappingBytes
	in.mapping, in.mappingBytes = m, size
}

// pinLocked accounts for the memory that a scroll or point in time holds. It adds r's size to
// s.readerBytes if by is 1, and subtracts it if by is -1. Documents are reference-counted, so one that
// several readers share is charged only once.
func (s *Store) pinLocked(r Reader, by int) {
	pin := func(d *Document, bytes int) {
		before := s.pins[d]
		s.pins[d] += by
		if before == 0 || before+by == 0 {
			bytes += d.size()
		}
		if before+by == 0 {
			delete(s.pins, d)
		}
		s.readerBytes += by * bytes
	}
	for _, v := range r.Views {
		s.readerBytes += by * valueBytes * len(v.mapping)
		for _, d := range v.documents {
			pin(d, 8)
		}
	}
	if r.Result != nil {
		for _, h := range r.Result.Hits {
			pin(h.Document, hitBytes+sortKeyBytes*len(h.keys))
		}
	}
}
