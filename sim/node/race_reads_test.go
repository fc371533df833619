package node_test

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// leadingIndex matches the index in the path of a request.
var leadingIndex = regexp.MustCompile(`^/(zones|logs)\b`)

// withIndexNames returns the requests, and for each one that names an index, a copy for each of names.
func withIndexNames(requests []httpRequest, names ...string) (all []httpRequest) {
	for _, q := range requests {
		all = append(all, q)
		for _, name := range names {
			other := q
			other.path = leadingIndex.ReplaceAllLiteralString(q.path, "/"+name)
			if !slices.Contains(all, other) {
				all = append(all, other)
			}
		}
	}
	return all
}

// TestInterleavedReadsAroundWrites sends every read of the API before and after each write, through
// indices, an alias and a pattern. The responses after the write must be those of a node that got no
// read before it. That finds a stale cache behind any route, and needs no expected values.
//
// Each subtest has one client, and so one schedule. The word Interleaved in the test's name makes
// make check-patch run it together with the races of the same requests.
func TestInterleavedReadsAroundWrites(t *testing.T) {
	r := idleNodeRace(t)
	reads := slices.DeleteFunc(slices.Clone(httpRequests()), func(q httpRequest) bool { return q.writes() || q.countsActivity() })
	writes := slices.DeleteFunc(slices.Clone(httpRequests()), func(q httpRequest) bool { return !q.writes() })
	reads = withIndexNames(reads, "zones", "made", "latest", "*")
	writes = withIndexNames(writes, "logs")
	for i, write := range writes[:subtestCount(t, 1, len(writes))] {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				warm := r.responsesAfter(t, reads, write, reads)
				cold := r.responsesAfter(t, nil, write, reads)
				for k, read := range reads {
					if !assert.Equal(t, cold[k], warm[k], "after %v %s, the response to %v depends on earlier reads", write, write.body, read) {
						return
					}
				}
			})
		})
	}
}

// responsesAfter starts a node, sends it some reads and a write, and returns its responses to
// further reads.
func (r *race) responsesAfter(t testing.TB, before []httpRequest, write httpRequest, after []httpRequest) (responses []string) {
	x := r.start(t)
	defer x.closeNodes()
	for _, q := range append(slices.Clip(before), write) {
		x.responseTo(t.Context(), q)
	}
	// Indices refresh every second. A longer wait would hide a stale cache whose entries expire.
	time.Sleep(1100 * time.Millisecond)
	x.nodes[0].Coordinator().RefreshRules()
	for _, q := range after {
		responses = append(responses, x.responseTo(t.Context(), q))
	}
	return responses
}
