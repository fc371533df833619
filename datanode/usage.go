package datanode

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/task"
)

// Usage returns the resource usage of each running shard search, in order of arrival.
// As in OpenSearch, a task's CPU usage is an average over its lifetime, including its
// time in the queue, and a task that has ended uses nothing.
func (d *DataNode) Usage() []task.Usage {
	p := &d.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	now := time.Now()
	jobs := slices.SortedFunc(maps.Keys(p.resourceUsers), func(a, b *job) int {
		return cmp.Or(
			a.began.Compare(b.began),
			cmp.Compare(a.search.name, b.search.name),
			cmp.Compare(a.number, b.number),
		)
	})

	var usage []task.Usage
	for _, j := range jobs {
		for i := range j.searches {
			s := &j.searches[i]
			if s.state != running {
				continue
			}
			worked := s.service - s.endsAt.Sub(now)
			u := task.Usage{
				Group:  j.group,
				Memory: s.memory,
				Cancel: func(reason string) { p.kill(s, task.NewCancelled(reason)) },
			}
			if elapsed := now.Sub(j.began); elapsed > 0 {
				u.Cores = s.cpu * float64(worked) / float64(elapsed)
				u.CPU = u.Cores / float64(d.config.Processors)
			}
			usage = append(usage, u)
		}
	}
	return usage
}
