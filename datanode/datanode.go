package datanode

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// Config configures a [DataNode]. Node and States are required.
type Config struct {
	Node       string // the node's name
	Processors int    // 0: DefaultProcessors
	Workers    int    // of the search pool; 0: as many as OpenSearch has for Processors
	Queue      int    // maximum number of waiting tasks; 0: DefaultQueue
	Seed       uint64 // of random service times

	States func() *cluster.State // returns the node's published state; called once per search

	// Contended is called for each shard before its search or fetch. Its error rejects the
	// shard, since the group of the search uses too much of a resource. It may be nil.
	Contended func(s *cluster.State, group string) error

	// Completed is called for each shard whose search or fetch has ended, however it ended,
	// with the group of the search and on its goroutine. It may be nil.
	Completed func(group string)

	// Tasks lists the running shard searches; nil: they are not listed. It is the
	// registry of the node's coordinator.
	Tasks *task.Registry

	Probe *probe.Probe
	Log   *slog.Logger // logs rejections at level debug; nil: nothing is logged
}

// Defaults of a node's search pool. The number of processors is fixed, so that results do
// not depend on the machine.
const (
	DefaultProcessors = 16
	DefaultQueue      = 1000
)

// Workers returns the size of OpenSearch's search pool on a node.
func Workers(processors int) int { return processors*3/2 + 1 }

// DataNode is a simulated data node. Create it with [New].
type DataNode struct {
	config Config
	pool   pool

	mu       sync.Mutex
	names    occurrences
	threads  Threads
	working  map[searchKey]int
	searches map[string]ShardSearches // by index
	contexts map[contextKey]*readerContext
}

// New returns a data node. It has no goroutines of its own and need not be closed.
func New(c Config) *DataNode {
	if c.Processors == 0 {
		c.Processors = DefaultProcessors
	}
	if c.Workers == 0 {
		c.Workers = Workers(c.Processors)
	}
	if c.Queue == 0 {
		c.Queue = DefaultQueue
	}
	if c.Contended == nil {
		c.Contended = func(*cluster.State, string) error { return nil }
	}
	if c.Completed == nil {
		c.Completed = func(string) {}
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return &DataNode{
		config: c, pool: pool{workers: c.Workers, queueSize: c.Queue, jobs: map[*job]bool{}}, threads: Threads{Count: c.Processors},
		names: occurrences{}, working: map[searchKey]int{}, contexts: map[contextKey]*readerContext{}, searches: map[string]ShardSearches{},
	}
}

// Search handles a request from the coordinator on node from. The answer has one
// entry for each shard, in the order of the request. An entry is a failure if the
// shard is not on this node, the queue was full, or its reader context is
// missing.
//
// The error wraps the cause of ctx, or the cancellation of the task.
func (d *DataNode) Search(ctx context.Context, from string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
	switch r.Phase {
	case wire.Query, wire.OpenScroll, wire.OpenPoint, wire.Fetch, wire.DFS:
	case wire.Advance:
		answer := emptyAnswer(r)
		d.advance(r, answer)
		return answer, nil
	case wire.Progress:
		return &wire.SearchAnswer{Working: d.addWorking(from, r, 0) > 0}, nil
	default:
		return d.manageContexts(r), nil
	}
	ctx, t := d.beginTask(ctx, from, r)
	defer t.End()
	if r.Phase != wire.OpenPoint {
		defer func() {
			for range r.Shards {
				d.config.Completed(r.Group)
			}
		}()
	}
	if ctx.Err() != nil {
		return nil, d.errEnded(ctx, r)
	}
	if r.Phase == wire.DFS {
		d.addWorking(from, r, 1)
		defer d.addWorking(from, r, -1)
	}
	if r.Phase == wire.Fetch || r.Phase == wire.DFS {
		return d.fetch(ctx, r)
	}
	answer := emptyAnswer(r)
	searches := d.plan(from, r, answer)
	succeeded := false
	if slices.ContainsFunc(searches, func(s shardSearch) bool { return s.context != nil }) {
		d.reportContext(probe.ContextUsed, r)
		defer func() {
			d.releaseContexts(searches, !succeeded && r.Phase != wire.Query)
			d.reportContext(probe.ContextReleased, r)
		}()
	}

	d.start(r, 1)
	defer d.start(r, -1)
	d.addWorking(from, r, 1)
	answer.Queue = d.pool.serve(ctx, &job{searches: searches, name: r.Search, group: r.Group, began: time.Now()}, r.Behind)
	d.addWorking(from, r, -1)
	answer.Average = d.pool.average()
	d.fill(r, searches, answer)
	if ctx.Err() != nil {
		return nil, d.errEnded(ctx, r)
	}
	d.reportAnswer(ctx, r)
	if ctx.Err() != nil {
		return nil, d.errEnded(ctx, r)
	}
	succeeded = true
	return answer, nil
}

// searchKey identifies a search. Clients choose names, and may repeat them.
type searchKey struct {
	from, name string
	task       uint64
}

// addWorking adds to the number of a search's requests in the pool, and returns it.
func (d *DataNode) addWorking(from string, r *wire.SearchRequest, n int) int {
	if r.Timeout == 0 && r.Phase != wire.Progress { // only searches with a timeout are probed
		return 0
	}
	key := searchKey{from, r.Search, r.Task}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.working[key] += n; d.working[key] == 0 {
		delete(d.working, key)
	}
	return d.working[key]
}

// fetch loads hits or term statistics, which takes a worker but no time worth simulating.
func (d *DataNode) fetch(ctx context.Context, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
	answer, loads := emptyAnswer(r), make([]shardSearch, len(r.Shards))
	state := d.config.States()
	for i := range loads {
		if answer.Shards[i].Failure = d.contended(state, r); answer.Shards[i].Failure == nil {
			loads[i].state = planned
		}
	}
	answer.Queue = d.pool.serve(ctx, &job{searches: loads}, 0)
	if ctx.Err() != nil {
		return nil, d.errEnded(ctx, r)
	}
	for i := range loads {
		if loads[i].state == rejected {
			answer.Shards[i].Failure = d.errFull()
			d.failScroll(r, r.Shards[i])
		} else if loads[i].state == served && r.Phase == wire.Fetch {
			d.countFetch(r.Shards[i].Index)
		}
	}
	if r.Context != "" && !r.Point {
		d.advance(r, answer)
	}
	return answer, nil
}

// emptyAnswer returns an answer that names the shards of a request.
func emptyAnswer(r *wire.SearchRequest) *wire.SearchAnswer {
	answer := &wire.SearchAnswer{Shards: make([]wire.ShardAnswer, len(r.Shards))}
	for i, shard := range r.Shards {
		answer.Shards[i].Shard = shard
	}
	return answer
}

// Merge does the work of this node's coordinator once the shards of a search have
// answered: it merges their answers on a worker, which takes no time worth simulating.
// The error is that the queue is full.
//
// If the last answer came from this node, its worker goes on with the search and takes
// the next task only afterwards. behind is then [wire.SearchAnswer.Queue], else 0.
func (d *DataNode) Merge(ctx context.Context, behind int) error {
	merge := []shardSearch{{state: planned}}
	d.pool.serve(ctx, &job{searches: merge}, behind)
	if merge[0].state == rejected {
		return d.errFull()
	}
	return nil
}

// errFull is OpenSearch's error when a pool and its queue are full.
func (d *DataNode) errFull() *cluster.Error {
	const executor = "QueueResizableOpenSearchThreadPoolExecutor"
	s := d.Stats()
	return cluster.Errorf(cluster.TooMany, "rejected execution of TimedRunnable on %s[name = %s/search, queue capacity = %d, "+
		"%[1]s[Running, pool size = %[4]d, active threads = %d, queued tasks = %d, completed tasks = %d]]",
		executor, d.config.Node, d.config.Queue, d.config.Workers, s.Active, s.Queued, s.Completed)
}

// reportContext reports a step of the scroll or the point in time that a request uses.
func (d *DataNode) reportContext(step probe.Step, r *wire.SearchRequest) {
	if !d.config.Probe.On() {
		return
	}
	e := probe.Event{Step: step, Group: r.Group, Search: r.Search, Detail: string(r.Context)}
	if step == probe.ContextUsed && r.KeepAlive > 0 {
		e.Detail += " " + r.KeepAlive.String()
	}
	d.config.Probe.At(e)
}

// reportAnswer reports the step datanode.answer. It returns early if ctx ends, so
// a search that is held at this step can be cancelled.
func (d *DataNode) reportAnswer(ctx context.Context, r *wire.SearchRequest) {
	if !d.config.Probe.MayBlock() {
		d.config.Probe.At(probe.Event{Step: probe.DataNodeAnswer, Group: r.Group, Search: r.Search})
		return
	}
	reached := make(chan struct{})
	go func() {
		defer close(reached)
		d.config.Probe.At(probe.Event{Step: probe.DataNodeAnswer, Group: r.Group, Search: r.Search})
	}()
	select {
	case <-reached:
	case <-ctx.Done():
	}
}

func (d *DataNode) errEnded(ctx context.Context, r *wire.SearchRequest) error {
	return fmt.Errorf("search %s on data node %s: %w", r.Search, d.config.Node, context.Cause(ctx))
}

// Actions of tasks, named as in OpenSearch.
const (
	actionQuery  = "indices:data/read/search[phase/query]"
	actionFetch  = "indices:data/read/search[phase/fetch/id]"
	actionDFS    = "indices:data/read/search[phase/dfs]"
	actionScroll = "indices:data/read/search[phase/query/scroll]"
	actionOpen   = "indices:data/read/search[open_context]"
)

// headerOpaqueID is the header that tasks show.
const headerOpaqueID = "X-Opaque-Id"

// beginTask registers a task for each shard of a request, or one task for a
// request without shards.
func (d *DataNode) beginTask(ctx context.Context, from string, r *wire.SearchRequest) (context.Context, *task.Task) {
	if d.config.Tasks == nil {
		return ctx, nil
	}
	s := task.Spec{Action: actionQuery, Count: len(r.Shards), Describe: func(i int) string {
		if i >= len(r.Shards) {
			return ""
		}
		return "shardId[" + r.Shards[i].String() + "]"
	}}
	switch {
	case r.Phase == wire.OpenPoint:
		s.Action = actionOpen
	case r.Phase == wire.Fetch:
		s.Action = actionFetch
	case r.Phase == wire.DFS:
		s.Action = actionDFS
	case r.Context != "" && r.Phase == wire.Query:
		s.Action = actionScroll
	}
	if r.Task != 0 {
		s.Parent = task.ID{Node: from, Number: r.Task}
		if n := d.config.States().Node(from); n != nil {
			s.Parent.Node = n.ID
		}
	}
	for _, h := range r.Headers {
		if h.Name == headerOpaqueID {
			s.OpaqueID = h.Value
		}
	}
	return d.config.Tasks.Begin(ctx, s)
}

// shardSearch is the search of one shard.
type shardSearch struct {
	service     time.Duration
	timedOut    bool           // service was cut short
	cpu, memory float64        // as in [cluster.Index]
	context     *readerContext // or nil
	matches     stream         // determines the hits
	skip        int            // number of hits on earlier pages of a scroll

	// Guarded by the pool's lock during pool.serve.
	job     *job
	state   progress
	queued  time.Time     // when it was added to the queue
	element *list.Element // in the queue
	ends    time.Time
	timer   *time.Timer
	failure *cluster.Error // of a killed search
}

// plan prepares the search of each shard, with its service time. If a shard
// cannot be searched, it writes the failure to the answer.
func (d *DataNode) plan(from string, r *wire.SearchRequest, answer *wire.SearchAnswer) []shardSearch {
	state := d.config.States()
	var draws Draws
	if r.ServiceTime < 0 && r.Phase != wire.OpenPoint && len(r.Shards) > 0 {
		draws = d.drawsOf(from, r)
	}
	searches := make([]shardSearch, len(r.Shards))
	for i, shard := range r.Shards {
		s, a, index := &searches[i], &answer.Shards[i], state.Index(shard.Index)
		if a.Failure = d.contended(state, r); a.Failure == nil {
			a.Failure = d.check(index, shard, r)
		}
		if a.Failure != nil {
			continue
		}
		s.cpu, s.memory = index.CPU, index.Memory
		s.matches = matchStream(shard, r.Query)
		if r.Context != "" {
			a.Failure = d.useContext(s, r, shard, state)
		}
		if a.Failure != nil || r.Phase == wire.OpenPoint {
			continue
		}
		s.state, s.service = planned, r.ServiceTime
		if r.ServiceTime < 0 {
			distribution := index.ServiceTime
			if r.Service.Distribution != "" {
				distribution = r.Service
			}
			s.service = draws.ServiceTime(distribution, shard)
		}
		if s.timedOut = r.Timeout > 0 && s.service > r.Timeout; s.timedOut {
			s.service = r.Timeout
		}
	}
	return searches
}

func (d *DataNode) contended(state *cluster.State, r *wire.SearchRequest) *cluster.Error {
	err, _ := errors.AsType[*cluster.Error](d.config.Contended(state, r.Group))
	return err
}

// check returns an error if a shard cannot be searched on this node.
func (d *DataNode) check(x *cluster.Index, shard wire.ShardID, r *wire.SearchRequest) *cluster.Error {
	switch {
	case x == nil:
		return cluster.Errorf(cluster.IndexNotFound, "no such index [%s]", shard.Index)
	case shard.Shard < 0 || shard.Shard >= x.Shards() || !slices.Contains(x.Copies(shard.Shard), d.config.Node):
		return cluster.Errorf(wire.ShardNotFound, "no such shard %v on node [%s]", shard, d.config.Node)
	}
	window := MaxResultWindow
	if text := x.Settings["max_result_window"]; text != "" {
		window, _ = strconv.Atoi(text) // the API has checked it
	}
	if r.From < 0 || r.Size < 0 || r.From > window || r.Size > window-r.From {
		return errWindow(r, window)
	}
	return nil
}

func errWindow(r *wire.SearchRequest, window int) *cluster.Error {
	if r.Phase == wire.OpenScroll {
		return cluster.Errorf(cluster.IllegalArgument, "Batch size is too large, size must be less than or equal to: [%d] but was [%d]. "+
			"Scroll batch sizes cost as much memory as result windows so they are controlled by the [index.max_result_window] index level setting.", window, r.Size)
	}
	return cluster.Errorf(cluster.IllegalArgument, "Result window is too large, from + size must be less than or equal to: [%d] but was [%d]. "+
		"See the scroll api for a more efficient way to request large data sets. This limit can be set by changing the [index.max_result_window] index level setting.",
		window, r.From+r.Size)
}

// fill writes the hits of searched shards and the failures of rejected ones to
// the answer.
func (d *DataNode) fill(r *wire.SearchRequest, searches []shardSearch, answer *wire.SearchAnswer) {
	rejections := 0
	d.countSearches(r, searches)
	for i := range searches {
		switch s, shard := &searches[i], r.Shards[i]; s.state {
		case served:
			answer.Shards[i] = findHits(shard, s.matches, s.skip, r.From+r.Size)
			answer.Shards[i].TimedOut = s.timedOut
		case killed:
			answer.Shards[i].Failure = s.failure
			d.failScroll(r, shard)
		case rejected:
			rejections++
			d.failScroll(r, shard)
			answer.Shards[i].Failure = d.errFull()
		}
	}
	if rejections > 0 {
		d.config.Log.Debug("the queue was full", "search", r.Search, "group", r.Group, "rejected_tasks", rejections)
	}
}

func (d *DataNode) drawsOf(from string, r *wire.SearchRequest) Draws {
	name := hashBytes(uint64(NewDraws(d.config.Seed, d.config.Node, from)), r.Search)
	d.mu.Lock()
	defer d.mu.Unlock()
	return Draws(hashNumber(name, d.names.count(hashShard(name, r.Shards[0])))) // a search can send several requests
}

// ShardSearches counts the searches of an index's shards on a node.
type ShardSearches struct {
	Total     uint64
	Primaries uint64        // how many of them on a primary
	Fetches   uint64        // how often hits were loaded
	Current   int           // searches that wait or run
	Time      time.Duration // of all, without the time in the queue

	Contexts, PrimaryContexts wire.ContextCounts // on all shard copies, and on primaries
}

// start adds to the searches of the shards in a request that wait or run.
func (d *DataNode) start(r *wire.SearchRequest, n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, shard := range r.Shards {
		s, known := d.searches[shard.Index]
		if s.Current += n; known {
			d.searches[shard.Index] = s
		} else {
			d.searches[strings.Clone(shard.Index)] = s // the original would keep the whole message in memory
		}
	}
}

func (d *DataNode) countSearches(r *wire.SearchRequest, searches []shardSearch) {
	state := d.config.States()
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range searches {
		if s, shard := &searches[i], r.Shards[i]; s.state == served {
			n := d.searches[shard.Index]
			n.Total++
			n.Time += s.service
			if x := state.Index(shard.Index); x != nil && shard.Shard < x.Shards() && x.ShardNodes[shard.Shard] == d.config.Node {
				n.Primaries++
			}
			d.searches[shard.Index] = n // the key is there
		}
	}
}

func (d *DataNode) countFetch(index string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if n, known := d.searches[index]; known { // it was searched before
		n.Fetches++
		d.searches[index] = n
	}
}

// Searches returns the searches of shards since the start, by index.
func (d *DataNode) Searches() map[string]ShardSearches {
	state, now := d.config.States(), time.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropExpiredLocked(now)
	d.dropOrphansLocked(state, now)
	return maps.Clone(d.searches)
}

// Stats counts shard searches. Active and Queued are current numbers; the others
// count since the start, and each search ends in one of them.
type Stats struct {
	Active    int
	Queued    int
	Completed uint64
	Rejected  uint64 // the queue was full
	Cancelled uint64
}

// Stats returns the current counts.
func (d *DataNode) Stats() Stats {
	d.pool.mu.Lock()
	defer d.pool.mu.Unlock()
	s := d.pool.counts
	s.Active, s.Queued = d.pool.busy, d.pool.queue.Len()
	return s
}
