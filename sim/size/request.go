package size

import (
	"encoding/json"
	"fmt"
	"math"
	"net/url"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// groupBody is the body of a request that creates or updates a workload group.
type groupBody struct {
	Name           string                 `json:"name,omitempty"`
	ResiliencyMode cluster.ResiliencyMode `json:"resiliency_mode"`
	ResourceLimits map[string]float64     `json:"resource_limits,omitempty"`
	Throttling     *cluster.Throttling    `json:"throttling"`
}

// requests returns the requests that try the chosen limits in monitor mode. A file does not tell
// whether its groups exist, so each has an update and a create.
func (q *Question) requests(chosen *line) (all []result.Request) {
	f := q.profiled(chosen.file)
	switches, _ := f.NodeSwitches() // newLine has reported the error
	if !chosen.Meets || chosen.Free || len(q.goals) == 0 || switches.Monitor != wlm.MonitorObserves {
		return nil
	}
	add := func(when, path string, body groupBody) {
		text, _ := json.Marshal(body) // it has only strings and finite numbers
		all = append(all, result.Request{When: when, Method: "PUT", Path: path, Body: text})
	}
	for _, g := range q.sized(chosen) {
		body := groupBody{ResiliencyMode: cluster.Monitor, Throttling: switches.DimensionKey.Write(g.Create().Throttling)}
		add(fmt.Sprintf("if group %q exists; monitor mode also suspends its resource_limits", g.Name), "_wlm/workload_group/"+url.PathEscape(g.Name), body)
		body.Name, body.ResourceLimits = g.Name, g.ResourceLimits
		if g.ResourceLimits == nil {
			body.ResourceLimits = map[string]float64{"memory": spareMemory(chosen.file)}
		}
		add("otherwise, with a rule that sends it searches; a new group must have resource_limits", "_wlm/workload_group", body)
	}
	return all
}

// spareMemory shares the unassigned memory among the groups. The default of a scenario, 1% of the
// CPU, would reject searches as soon as the group is enforced.
func spareMemory(f *scenario.File) float64 {
	spare := 1.0
	for _, g := range f.Groups {
		spare -= g.ResourceLimits["memory"]
	}
	return max(0.01, math.Floor(100*spare/float64(len(f.Groups)+1))/100)
}

// sized returns the groups in question that have a limit in a line.
func (q *Question) sized(l *line) (groups []scenario.Group) {
	for _, g := range l.file.Groups {
		if q.asks(&g) && (g.NodeLimit > 0 || g.SharedLimit > 0) {
			groups = append(groups, g)
		}
	}
	return groups
}
