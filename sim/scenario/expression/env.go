package expression

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
)

// Env supplies the data of a run to expressions. Its functions take the names of nodes and groups, not their IDs.
// They return an error if the node is down, and 0 for a counter that does not exist. They may also return an error
// for a group that has not been created. All functions except Period, Incomplete and Group must be set.
type Env struct {
	// Answers maps the id of each request to its response: an Answer, SearchAnswer, MultiAnswer,
	// GroupsAnswer, StatsAnswer or PointAnswer. A missing id means that there is no response yet.
	Answers map[string]any
	Loads   map[string]LoadAnswer
	// Stats returns a group's counters on a node, or their sum over all nodes if node is "".
	Stats func(node, group string) (Stats, error)
	// Outcomes counts how a group's searches ended on a coordinator. If group is "", it covers all
	// groups.
	Outcomes func(node, group string) (Outcomes, error)
	Permits  func(node, group string) (Permits, error)
	State    func(node string) (NodeState, error)

	// Period returns the results of the searches that a load sent during p. If the function is nil,
	// every period appears to contain no searches.
	Period func(load string, p Period) LoadAnswer
	// Incomplete returns a warning if a metric's value could mislead, for example because a crash
	// reset the counter, and otherwise "". The function may be nil.
	Incomplete func(Metric) string
	// Group returns the named group from the cluster state that a node has published, or nil if that state has no
	// such group. If the function is nil, state.NODE.groups cannot be evaluated.
	Group func(node, name string) (*cluster.Group, error)
}

// AddMetrics adds to vars the functions behind metric paths: stats.d1.g is compiled to stats("d1", "g").
func (e Env) AddMetrics(vars map[string]any) {
	vars["stats"] = func(path ...string) (Stats, error) {
		if len(path) == 1 {
			return e.Stats("", path[0])
		}
		return e.Stats(path[0], path[1])
	}
	vars["outcomes"] = func(path ...string) (Outcomes, error) {
		if len(path) == 1 {
			return e.Outcomes(path[0], "")
		}
		return e.Outcomes(path[0], path[1])
	}
	vars["permits"] = e.Permits
	vars["state"] = e.State
	vars[groupVar] = e.groupState
}

// LoadsMaker returns a function that makes the variable "load": a struct with a field for each of the named loads.
// Unlike the keys of a map, the fields of a struct are checked when an expression is compiled.
func LoadsMaker(names []string) func(Env) any {
	fields := make([]reflect.StructField, len(names))
	for i, name := range names {
		tag := reflect.StructTag(fmt.Sprintf("expr:%q", name))
		fields[i] = reflect.StructField{Name: fmt.Sprintf("L%d", i), Type: reflect.TypeFor[LoadAnswer](), Tag: tag}
	}
	loads := reflect.StructOf(fields)
	return func(env Env) any {
		v := reflect.New(loads).Elem()
		for i, name := range names {
			answer := env.Loads[name]
			if env.Period != nil {
				answer.selection = &selection{Period{Until: math.MaxInt64}, name, env.Period}
			}
			v.Field(i).Set(reflect.ValueOf(answer))
		}
		return v.Interface()
	}
}

// VarsMaker returns a function that makes the variables which the given programs mention, and those of the named
// loads. It does once what does not depend on the Env.
func VarsMaker(programs []*Program, loads []string) func(Env) map[string]any {
	makeLoads := LoadsMaker(loads)
	mentioned := map[string]any{}
	for _, p := range programs {
		maps.Copy(mentioned, p.names.mentioned(p.text))
	}
	return func(env Env) map[string]any {
		vars := map[string]any{"load": makeLoads(env)}
		env.AddMetrics(vars)
		for id, unanswered := range mentioned {
			if vars[id] == nil {
				vars[id] = cmp.Or(env.Answers[id], unanswered)
			}
		}
		return vars
	}
}

// Cached returns an Env that asks each node only once for each of its values. Use it to evaluate an expression several
// times, since a request to a live node is slow, and its counters move.
func (e Env) Cached() Env {
	e.Stats, e.Outcomes, e.Permits = once(e.Stats), once(e.Outcomes), once(e.Permits)
	if e.Group != nil {
		e.Group = once(e.Group)
	}
	readState := e.State
	stateOnce := once(func(node, _ string) (NodeState, error) { return readState(node) })
	e.State = func(node string) (NodeState, error) { return stateOnce(node, "") }
	return e
}

// once returns a function that remembers the result of read for each node and group. It is safe for concurrent use.
func once[T any](read func(node, group string) (T, error)) func(node, group string) (T, error) {
	type result struct {
		value T
		err   error
	}
	var results sync.Map
	return func(node, group string) (T, error) {
		r, known := results.Load([2]string{node, group})
		if !known {
			value, err := read(node, group)
			r, _ = results.LoadOrStore([2]string{node, group}, result{value, err})
		}
		return r.(result).value, r.(result).err
	}
}
