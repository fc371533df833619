package coordinator

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// runLookups runs the query's terms lookups concurrently, each as a nested search. If any fail, it
// returns the error of the one that comes first in [Request.Lookups]. Their hits are discarded, since
// the simulator does not use a lookup's terms to filter the outer search.
//
// A nested search is a search of its own on this node, for the same principal. It inherits the group
// header of the outer search. Afterwards, the outer search takes over the group header of the nested
// search that ended last, because in OpenSearch it continues in that search's thread context.
func (s *search) runLookups(ctx context.Context) error {
	lookups := s.request.Lookups
	if len(lookups) == 0 {
		return nil
	}

	dispatch.TurnOf(ctx).Pass()
	failures := make([]error, len(lookups))
	headers := make(chan string, len(lookups))
	RunEach(len(lookups), len(lookups), func(i int) {
		l := &lookups[i]
		if failures[i] = s.checkLookupIndex(l.Index); failures[i] != nil {
			return
		}
		nested := s.coordinator.newSearch(Request{
			ID:          NestedName(s.name, i),
			OpaqueID:    s.request.OpaqueID,
			Index:       l.Index,
			GroupHeader: s.groupHeader,
			Query:       l.Query,
			Routing:     l.Routing,
			Lookups:     l.Lookups,
			ServiceTime: l.ServiceTime,
		})
		nested.parent = s
		_, failures[i] = nested.serve(ctx)
		headers <- nested.groupHeader
	})

	close(headers)
	for header := range headers {
		s.groupHeader = header
	}
	return cmp.Or(failures...)
}

// checkLookupIndex returns an error if a terms lookup names a local index that does not exist.
// OpenSearch reads the index's settings before it starts the nested search, so such a lookup fails
// without a search being run or counted.
func (s *search) checkLookupIndex(index string) error {
	if strings.Contains(index, ":") {
		return nil
	}
	_, err := s.state.MatchIndicesBy(index, cluster.IndexOptions{})
	return err
}

// NestedName returns the name of a search's i-th nested search, counted from 0.
func NestedName(search string, i int) string { return search + "/" + strconv.Itoa(i+1) }

// OuterName is the inverse of [NestedName]: it returns the name of the outer
// search, and whether name is that of a nested one.
func OuterName(name string) (outer string, nested bool) {
	at := strings.LastIndexByte(name, '/')
	if at < 0 {
		return "", false
	}
	n, err := strconv.Atoi(name[at+1:])
	return name[:at], err == nil && n > 0 && NestedName(name[:at], n-1) == name
}
