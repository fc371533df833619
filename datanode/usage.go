package datanode

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/task"
)

// Usage returns what the running searches of shards use of the node, in the order of
// their arrival. As in OpenSearch, a task uses a share of a processor on average since
// it began, its time in the queue included, and those that have ended use nothing.
func (d *DataNode) Usage() []task.Usage {
	p := &d.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	now, jobs := time.Now(), make([]*job, 0, len(p.jobs))
	for j := range p.jobs {
		jobs = append(jobs, j)
	}
	slices.SortFunc(jobs, func(a, b *job) int {
		return cmp.Or(a.began.Compare(b.began), cmp.Compare(a.name, b.name), cmp.Compare(a.number, b.number))
	})
	var usage []task.Usage
	for _, j := range jobs {
		for i := range j.searches {
			s := &j.searches[i]
			if s.state != running {
				continue
			}
			worked := s.service - s.ends.Sub(now)
			u := task.Usage{Group: j.group, Memory: s.memory, Cancel: func(reason string) { p.kill(s, task.NewCancelled(reason)) }}
			if elapsed := now.Sub(j.began); elapsed > 0 {
				u.CPU = s.cpu * float64(worked) / float64(elapsed) / float64(d.config.Processors)
			}
			usage = append(usage, u)
		}
	}
	return usage
}
