package wlm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
)

// resources are the resources that groups have limits for, in OpenSearch's order.
var resources = []resource{
	{"cpu", "CPU", cluster.SettingCPURejection, cluster.SettingCPUCancellation, func(u task.Usage) float64 { return u.CPU }},
	{"memory", "MEMORY", cluster.SettingMemoryRejection, cluster.SettingMemoryCancellation, func(u task.Usage) float64 { return u.Memory }},
}

type resource struct {
	name, text         string
	rejection, cancels string // cluster settings with the shares of a limit at which searches are rejected and cancelled
	of                 func(task.Usage) float64
}

// resourceCounters are the statistics of one resource of a group.
type resourceCounters struct {
	usage                     atomic.Uint64 // the last one recorded, as the bits of a float
	rejections, cancellations atomic.Uint64
}

func (c *resourceCounters) stats() ResourceStats {
	return ResourceStats{math.Float64frombits(c.usage.Load()), c.cancellations.Load(), c.rejections.Load()}
}

// Enforce records what the groups use of this node, and cancels tasks of those that use
// more than their limits. Until the next call, their searches are rejected by what was
// recorded. The node calls it at the enforcement interval with all running tasks.
//
// Soft groups lose tasks, and have searches rejected, only while the node itself is in
// duress.
func (t *Throttle) Enforce(state *cluster.State, tasks []task.Usage) {
	if state.Mode() == cluster.Disabled {
		return
	}
	used, total := map[string]task.Usage{}, task.Usage{}
	for _, one := range tasks {
		u := used[one.Group]
		used[one.Group] = task.Usage{CPU: u.CPU + one.CPU, Memory: u.Memory + one.Memory}
		total.CPU, total.Memory = total.CPU+one.CPU, total.Memory+one.Memory
	}
	t.duress.Store(t.inDuress(state, total))
	for _, g := range state.Groups() {
		c := t.countersOf(g.ID)
		if c == nil {
			continue
		}
		if g.ResiliencyMode == cluster.Enforced || g.ResiliencyMode == cluster.Soft && t.duress.Load() {
			t.cancelExcess(state, g, c, used[g.ID], slices.Clone(tasks))
		}
		for i, r := range resources {
			c.resources[i].usage.Store(math.Float64bits(r.of(used[g.ID])))
		}
	}
}

// inDuress reports whether the tasks have used too much of the node several times in a
// row.
func (t *Throttle) inDuress(state *cluster.State, total task.Usage) bool {
	duress := false
	for i, r := range resources {
		if r.of(total) <= state.Share(r.cancels) {
			t.streaks[i] = 0
		} else if t.streaks[i]++; t.streaks[i] >= state.DuressStreak() {
			duress = true
		}
	}
	return duress
}

// cancelExcess cancels the tasks of a group that use most, until the rest is within the
// group's limits.
func (t *Throttle) cancelExcess(state *cluster.State, g *cluster.Group, c *counters, used task.Usage, tasks []task.Usage) {
	tasks = slices.DeleteFunc(tasks, func(one task.Usage) bool { return one.Group != g.ID })
	var selected []task.Usage
	var reasons []string
	var counted []*resourceCounters
	for i, r := range resources {
		limit, limited := g.ResourceLimits[r.name]
		excess := r.of(used) - limit*state.Share(r.cancels)
		for _, one := range selected {
			excess -= r.of(one)
		}
		const least = 1e-9
		if !limited || excess <= least {
			continue
		}
		reasons = append(reasons, fmt.Sprintf("WorkloadGroup ID : %s breached the resource limit: (%s > %s) for resource type : %s",
			g.ID, JavaDouble(r.of(used)), JavaDouble(limit), r.name))
		counted = append(counted, &c.resources[i])
		slices.SortStableFunc(tasks, func(a, b task.Usage) int { return cmp.Compare(r.of(b), r.of(a)) })
		for freed := 0.0; len(tasks) > 0 && freed-excess <= least; tasks = tasks[1:] {
			selected = append(selected, tasks[0])
			freed += r.of(tasks[0])
		}
	}
	if state.Mode() != cluster.Enabled { // it only watches
		return
	}
	for _, one := range selected {
		one.Cancel(strings.Join(reasons, ", "))
		c.cancellations.Add(1)
		for _, r := range counted {
			r.cancellations.Add(1)
		}
	}
}

// CheckResources returns the error of a search or a shard's task whose group used more
// than its limits when that was last recorded. Both the coordinator and each data node
// call it.
func (t *Throttle) CheckResources(state *cluster.State, groupID string) error {
	g := state.Group(groupID)
	if g == nil || !t.enabled.Load() || g.ResiliencyMode == cluster.Soft && !t.duress.Load() {
		return nil
	}
	if g.ResiliencyMode == cluster.Monitor && t.Switches.MonitorResources == MonitorExempt {
		return nil
	}
	c := t.countersOf(groupID)
	if c == nil {
		return nil
	}
	for i, r := range resources {
		limit, limited := g.ResourceLimits[r.name]
		threshold, usage := limit*state.Share(r.rejection), math.Float64frombits(c.resources[i].usage.Load())
		if !limited || threshold >= usage {
			continue
		}
		c.rejections.Add(1)
		c.resources[i].rejections.Add(1)
		return cluster.Errorf(cluster.TooMany, "WorkloadGroup %s is already contended. %s limit is breaching for workload group %[1]s, %[3]s < %[4]s, wlm mode is %[5]s. ",
			groupID, r.text, JavaDouble(threshold), JavaDouble(usage), strings.ToUpper(string(g.ResiliencyMode)))
	}
	return nil
}

// JavaDouble formats a number like Java, which OpenSearch shows in messages and tables.
func JavaDouble(v float64) string {
	if v != 0 && (v < 1e-3 || v >= 1e7) {
		text := strconv.FormatFloat(v, 'E', -1, 64)
		mantissa, exponent, _ := strings.Cut(text, "E")
		if !strings.Contains(mantissa, ".") {
			mantissa += ".0"
		}
		n, _ := strconv.Atoi(exponent)
		return mantissa + "E" + strconv.Itoa(n)
	}
	text := strconv.FormatFloat(v, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}
