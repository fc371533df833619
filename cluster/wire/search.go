package wire

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// Header is one header of a message. Names may repeat.
type Header struct {
	Name, Value string
}

// ShardID identifies a shard.
type ShardID struct {
	Index string
	Shard int
}

// String formats the shard like OpenSearch.
func (s ShardID) String() string { return fmt.Sprintf("[%s][%d]", s.Index, s.Shard) }

// Compare orders shards by index, then number.
func (s ShardID) Compare(other ShardID) int {
	if s.Index == other.Index {
		return cmp.Compare(s.Shard, other.Shard)
	}
	return cmp.Compare(s.Index, other.Index)
}

// Phase is the operation of a request.
type Phase byte

// The phases. A context is the state of a scroll or a point in time on a shard.
const (
	Query       Phase = iota // search the shards, in the contexts with id Context if it is set
	OpenScroll               // search the shards and open a context for each
	OpenPoint                // open a context for each shard without a search
	Fetch                    // load the hits of the response, as many of each shard as Returned says
	Advance                  // advance each context by the number of hits in Returned
	Free                     // free the contexts with id Context
	FreeScrolls              // free all scroll contexts of the node; Shards is empty
	ListPoints               // list the contexts of all points in time; Shards is empty
	Progress                 // report whether shards of the search still wait or run; Shards is empty
	DFS                      // collect term statistics before the query, which takes a worker
	Drain                    // respond once no shard of a cancelled search waits in the queue; Shards is empty
)

// Searches reports whether the phase runs a query on the shards.
func (p Phase) Searches() bool { return p == Query || p == OpenScroll }

// SearchRequest is a request to a data node to search some of its shards.
type SearchRequest struct {
	Headers     []Header
	Search      string // name of the search in steps: its X-Opaque-Id or a number
	Group       string // id of the workload group, for the data node's counters
	Shards      []ShardID
	Query       []byte        // in canonical form, or its digest; equal queries get equal results
	From, Size  int           // the data node returns the best From+Size hits of each shard
	ServiceTime time.Duration // of each shard; negative: random, see Service
	// Service is the distribution of random service times; the zero value: that
	// of the index.
	Service cluster.ServiceTime
	Timeout time.Duration // of the work on each shard; 0: none
	Behind  int           // length of the node's queue if one of its own workers sends the request, else 0
	Task    uint64        // number of the coordinator's task; 0: none

	Phase     Phase
	Context   ContextID
	Point     bool          // Context belongs to a point in time
	KeepAlive time.Duration // new keep-alive of Context; 0: unchanged
	Returned  []int         // for Fetch and Advance: number of returned hits, by shard
}

// Hit is one matching document.
type Hit struct {
	ID    string
	Score float64
}

// ShardAnswer is the result of a shard, or its failure.
type ShardAnswer struct {
	Shard    ShardID
	Total    int64 // number of matching documents
	Searched int64 // number of all documents
	MaxScore float64
	TimedOut bool           // its work was cut short
	Hits     []Hit          // by descending score, then id
	Failure  *cluster.Error // nil: success
}

// SearchAnswer is the answer of a data node. It has one entry for each shard, in
// the order of the request.
type SearchAnswer struct {
	Shards  []ShardAnswer
	Freed   int            // for Free and FreeScrolls: number of freed contexts
	Points  []PointContext // for ListPoints: sorted by shard
	Working bool           // for Progress

	// By these a coordinator chooses among the copies of a shard.
	Queue   int           // number of waiting tasks when the last shard was served
	Average time.Duration // recent time of a task
}

// PointContext is the reader context of a point in time on one shard.
type PointContext struct {
	ID        ContextID
	Shard     ShardID
	Created   int64         // epoch milliseconds, by the data node's clock
	KeepAlive time.Duration // after the last use
}

// AppendTo appends the encoded request to b.
func (r *SearchRequest) AppendTo(b []byte) []byte {
	size := 48 + 48*len(r.Headers) + len(r.Search) + len(r.Group) + 16*len(r.Shards) + len(r.Query) // an estimate
	c := encoder(slices.Grow(b, size))
	r.fields(&c)
	return c.data
}

// DecodeSearchRequest decodes a request of [SearchRequest.AppendTo].
func DecodeSearchRequest(data []byte) (*SearchRequest, error) {
	r, c := &SearchRequest{}, decoder(data)
	r.fields(&c)
	return r, c.end(r)
}

func (r *SearchRequest) fields(c *codec) {
	for h := range list(c, &r.Headers) {
		text(c, &h.Name)
		text(c, &h.Value)
	}
	text(c, &r.Search)
	text(c, &r.Group)
	for s := range list(c, &r.Shards) {
		shardID(c, s)
	}
	text(c, &r.Query)
	number(c, &r.From)
	number(c, &r.Size)
	number(c, &r.ServiceTime)
	serviceTime(c, &r.Service)
	number(c, &r.Timeout)
	number(c, &r.Behind)
	number(c, &r.Task)
	number(c, &r.Phase)
	text(c, &r.Context)
	flag(c, &r.Point)
	number(c, &r.KeepAlive)
	for n := range list(c, &r.Returned) {
		number(c, n)
	}
}

func shardID(c *codec, s *ShardID) {
	text(c, &s.Index)
	number(c, &s.Shard)
}

func serviceTime(c *codec, t *cluster.ServiceTime) {
	text(c, &t.Distribution)
	if t.Distribution == "" {
		return
	}
	for _, d := range []*time.Duration{&t.Mean, &t.P50, &t.P99, &t.Min, &t.Max} {
		number(c, d)
	}
	float(c, &t.Alpha)
}

// AppendTo appends the encoded answer to b.
func (a *SearchAnswer) AppendTo(b []byte) []byte {
	size := 16 // an estimate
	for i := range a.Shards {
		size += 40 + 29*len(a.Shards[i].Hits)
	}
	c := encoder(slices.Grow(b, size))
	a.fields(&c)
	return c.data
}

// DecodeSearchAnswer decodes an answer of [SearchAnswer.AppendTo].
func DecodeSearchAnswer(data []byte) (*SearchAnswer, error) {
	a, c := &SearchAnswer{}, decoder(data)
	a.fields(&c)
	return a, c.end(a)
}

func (a *SearchAnswer) fields(c *codec) {
	for s := range list(c, &a.Shards) {
		shardAnswer(c, s)
	}
	number(c, &a.Freed)
	flag(c, &a.Working)
	for p := range list(c, &a.Points) {
		text(c, &p.ID)
		shardID(c, &p.Shard)
		number(c, &p.Created)
		number(c, &p.KeepAlive)
	}
	number(c, &a.Queue)
	number(c, &a.Average)
}

func shardAnswer(c *codec, a *ShardAnswer) {
	shardID(c, &a.Shard)
	failed := a.Failure != nil
	if flag(c, &failed); failed {
		if c.reading {
			a.Failure = &cluster.Error{}
		}
		text(c, &a.Failure.Kind)
		text(c, &a.Failure.Reason)
		return
	}
	number(c, &a.Total)
	number(c, &a.Searched)
	float(c, &a.MaxScore)
	flag(c, &a.TimedOut)
	for h := range list(c, &a.Hits) {
		text(c, &h.ID)
		float(c, &h.Score)
	}
}
