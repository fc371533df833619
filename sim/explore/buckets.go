package explore

import (
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// bucketID identifies a bucket in a schedule. The node is "" for a shared bucket.
type bucketID struct {
	node string
	hash uint64
}

// bucketLabels tells the buckets of one schedule apart. Events have only a hash of a bucket's user or
// role, so the buckets are numbered in the order of their first use.
type bucketLabels struct {
	numbers map[bucketID]int
	shared  map[uint64]bool // the hashes of the shared buckets
	nodes   map[string]bool // the nodes on which a search has asked for a local permit
}

func newBucketLabels(trace []event) *bucketLabels {
	l := &bucketLabels{numbers: map[bucketID]int{}, shared: map[uint64]bool{}, nodes: map[string]bool{}}
	for i := range trace {
		switch e := &trace[i]; probe.Step(e.Kind) {
		case probe.SharedAsk, probe.SharedGrant, probe.SharedAnswered, probe.SharedReturn:
			l.shared[e.Bucket] = true
		case probe.AcquireBegin:
			l.nodes[e.Node] = true
		}
	}

	for i := range trace {
		if id := l.idOf(&trace[i]); id.hash != 0 && l.numbers[id] == 0 {
			l.numbers[id] = len(l.numbers) + 1
		}
	}
	return l
}

func (l *bucketLabels) idOf(e *event) bucketID {
	if l.shared[e.Bucket] {
		return bucketID{hash: e.Bucket}
	}
	return bucketID{e.Node, e.Bucket}
}

// lacksCount reports whether e is an event that a coordinator has emitted about a shared bucket. Only the bucket's
// owner counts its permits, so the Held field of such an event means nothing.
func (l *bucketLabels) lacksCount(e *event) bool {
	fromOwner := e.Kind == string(probe.SharedGrant) || e.Kind == string(probe.SharedReturn)
	return l.shared[e.Bucket] && !fromOwner
}

// suffix returns the text that follows the description of an event, such as " (bucket 2)". If the event is a
// request for a permit, the suffix also describes the bucket: " (bucket 2: g by username)". A schedule with only
// one bucket has no suffixes.
func (l *bucketLabels) suffix(e *event) string {
	if len(l.numbers) < 2 || e.Bucket == 0 {
		return ""
	}

	number := l.numbers[l.idOf(e)]
	switch probe.Step(e.Kind) {
	case probe.AcquireBegin, probe.SharedAsk:
		return fmt.Sprintf(" (bucket %d: %s)", number, l.describe(e))
	case probe.AcquireLook, probe.Acquired, probe.Rejected, probe.Observed, probe.Released, probe.Queued, probe.Dequeued,
		probe.SharedGrant, probe.SharedAnswered, probe.SharedReturn:
		return fmt.Sprintf(" (bucket %d)", number)
	}
	return ""
}

// describe says which bucket a request for a permit is for. The request's Detail holds the group's "by" setting,
// such as "username".
func (l *bucketLabels) describe(request *event) string {
	parts := []string{request.Group + " by " + request.Detail}
	if l.shared[request.Bucket] {
		parts = append(parts, "shared")
	} else if len(l.nodes) > 1 {
		parts = append(parts, "on "+request.Node)
	}
	return strings.Join(parts, ", ")
}
