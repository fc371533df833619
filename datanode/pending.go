package datanode

import "time"

// Pending describes a request whose shard searches have not all ended.
type Pending struct {
	Search  string // Search is the search's name, or "" for a task of this node's coordinator, such as a merge.
	Queued  bool   // Queued reports that one of the request's shard searches waits for a worker.
	Slowed  bool   // Slowed reports that a running shard search would have ended by now without a [Slowdown].
	Workers int    // Workers is the number of workers that the request's shard searches occupy.
}

// Pending returns the requests that are in the search pool, in no particular order.
func (d *DataNode) Pending() []Pending {
	p := &d.pool
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	all := make([]Pending, len(p.unfinished))
	for i, j := range p.unfinished {
		all[i].Search = j.search.name
		for k := range j.searches {
			if j.searches[k].state == running {
				all[i].Workers++
			}
			switch s := &j.searches[k]; {
			case s.state == waiting, s.state == abandoned:
				all[i].Queued = true
			case s.state == running && s.slowedBy > 0 && s.endsAt.Sub(now) <= s.slowedBy:
				all[i].Slowed = true
			}
		}
	}
	return all
}

// BusyUntil returns when the last of the running tasks of the search pool is due to end. If none is running, it
// returns when a task last ended or was cancelled, or the zero time. Queued tasks do not count.
func (d *DataNode) BusyUntil() time.Time {
	p := &d.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	until := p.lastFreed
	for _, j := range p.unfinished {
		for i := range j.searches {
			if s := &j.searches[i]; s.state == running && s.endsAt.After(until) {
				until = s.endsAt
			}
		}
	}
	return until
}

// jobSet is a set of jobs. Each job knows its position, so adding and removing one takes neither a
// lookup nor an allocation.
type jobSet []*job

func (s *jobSet) add(j *job) {
	j.position = len(*s)
	*s = append(*s, j)
}

// remove removes a job that is in the set, by moving the last one into its place.
func (s *jobSet) remove(j *job) {
	last := len(*s) - 1
	moved := (*s)[last]
	moved.position = j.position
	(*s)[j.position] = moved
	(*s)[last] = nil
	*s = (*s)[:last]
}
