package datanode

import (
	"container/list"
	"context"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// progress is the state of a shard search.
type progress uint8

const (
	inactive progress = iota // needs no worker, or was cancelled
	planned                  // not submitted yet
	waiting                  // in the queue
	running                  // on a worker, until shardSearch.ends
	served                   // completed
	rejected                 // the queue was full
	killed                   // its task was cancelled, but not the others of the request
)

// job is the shard searches of one request.
type job struct {
	searches []shardSearch
	name     string // of the search
	group    string
	began    time.Time
	number   uint64   // in the order of arrival
	forced   bool     // queued even if the queue is full
	active   int      // number of waiting and running searches
	behind   int      // length of the queue when the last search was served
	done     chan int // gets behind when all have ended
}

// pool is a fixed number of workers with a bounded queue. A worker is a timer,
// not a goroutine.
type pool struct {
	workers, queueSize int

	mu      sync.Mutex
	busy    int
	arrived uint64        // number of jobs so far
	jobs    map[*job]bool // that use resources
	queue   list.List     // of *shardSearch
	recent  float64       // moving average of service times, in nanoseconds
	counts  Stats         // without Active and Queued
}

// serve runs the planned searches of a job. It returns when all have been served or rejected,
// or when ctx ends. The result is the length of the queue when the last search was served,
// before its worker took the next one.
func (p *pool) serve(ctx context.Context, j *job, behind int) int {
	done := p.submit(j, behind)
	if len(done) > 0 { // nothing had to wait; ctx.Done allocates
		return <-done
	}
	select {
	case behind := <-done:
		return behind
	case <-ctx.Done():
		p.cancel(j)
		return 0
	}
}

// average returns the moving average of service times.
func (p *pool) average() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Duration(p.recent)
}

// submit starts, queues or rejects the planned searches of a job, and returns job.done.
// [DataNode.Merge] explains behind.
func (p *pool) submit(j *job, behind int) <-chan int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.arrived++
	j.done, j.number = make(chan int, 1), p.arrived
	for i := range j.searches {
		s := &j.searches[i]
		if s.job = j; s.cpu+s.memory > 0 {
			p.jobs[j] = true
		}
		switch {
		case s.state != planned:
		case dispatch.Rejects(p.queue.Len(), behind, p.queueSize, j.forced):
			s.state = rejected
			p.counts.Rejected++
		case p.busy < p.workers && s.service <= 0:
			p.completeLocked(s)
		case p.busy < p.workers:
			j.active++
			p.startLocked(s, time.Now())
		default:
			j.active++
			s.state, s.queued = waiting, time.Now()
			s.element = p.queue.PushBack(s)
		}
	}
	p.endIfDoneLocked(j)
	return j.done
}

func (p *pool) endIfDoneLocked(j *job) {
	if j.active == 0 {
		delete(p.jobs, j)
		j.done <- j.behind // never waits
	}
}

func (p *pool) startLocked(s *shardSearch, at time.Time) {
	p.busy++
	s.state, s.ends = running, at.Add(s.service)
	s.timer = time.AfterFunc(time.Until(s.ends), func() { p.finish(s) })
}

// finish completes a search after its service time.
func (p *pool) finish(s *shardSearch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.state != running { // cancelled just before
		return
	}
	p.completeLocked(s)
	s.job.active--
	p.endIfDoneLocked(s.job)
	p.busy--
	p.dispatchLocked(s.ends)
}

func (p *pool) completeLocked(s *shardSearch) {
	s.state, s.job.behind = served, p.queue.Len()
	p.counts.Completed++
	p.recent += RecentWeight * (float64(s.service) - p.recent)
}

// RecentWeight is the weight of the last service time in the average, as in OpenSearch.
const RecentWeight = 0.3

// dispatchLocked starts waiting searches on free workers. since is when the
// workers became free. Real timers fire late, so it is earlier than now, and
// starting from now would add the delays of all timers.
func (p *pool) dispatchLocked(since time.Time) {
	for p.busy < p.workers && p.queue.Len() > 0 {
		s := p.queue.Remove(p.queue.Front()).(*shardSearch)
		switch {
		case s.service <= 0:
			p.completeLocked(s)
			s.job.active--
			p.endIfDoneLocked(s.job)
		case s.queued.After(since):
			p.startLocked(s, s.queued)
		default:
			p.startLocked(s, since)
		}
	}
}

// kill ends one search of a job that runs.
func (p *pool) kill(s *shardSearch, why *cluster.Error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.state != running {
		return
	}
	s.timer.Stop()
	s.state, s.failure = killed, why
	s.job.active--
	p.endIfDoneLocked(s.job)
	p.busy--
	p.counts.Cancelled++
	p.dispatchLocked(time.Now())
}

// cancel frees the workers and queue slots of a job.
func (p *pool) cancel(j *job) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.jobs, j)
	for i := range j.searches {
		s := &j.searches[i]
		switch s.state {
		case running:
			s.timer.Stop()
			p.busy--
		case waiting:
			p.queue.Remove(s.element)
		default:
			continue
		}
		s.state = inactive
		p.counts.Cancelled++
	}
	p.dispatchLocked(time.Now())
}
