package expression

import (
	"errors"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
)

// ExpectedFailures returns the ids of the failed requests in vars that the expression deliberately tests. A failure
// counts as tested if the expression mentions its status (as in "a == 429"), reads the error of any response, or
// would have another value had the request succeeded.
//
// For an expectation in the request's own step, the returned id is "". In an exploration, observed
// holds the compiled expressions of explore.observe; otherwise it is nil.
func (p *Program) ExpectedFailures(vars map[string]any, observed map[string]*Program) (ids []string) {
	// sources are the programs that read the responses. An exploration's expectation reads them only through the
	// values of explore.observe that it names.
	sources := []*Program{p}
	if observed != nil {
		sources = nil
		for name, o := range observed {
			if p.inspection.successReads[name] > 0 {
				sources = append(sources, o)
			}
		}
	}
	for _, source := range sources {
		named := func(status int) bool {
			return slices.Contains(p.inspection.statuses, status) || slices.Contains(source.inspection.statuses, status)
		}
		for id, reads := range source.inspection.successReads {
			statuses := failedStatuses(vars[id])
			if reads <= 0 || len(statuses) == 0 {
				continue
			}
			if slices.ContainsFunc(statuses, named) || source.Reads("error") || p.dependsOnFailure(id, vars, observed) {
				ids = append(ids, strings.TrimPrefix(id, responseVar))
			}
		}
	}
	return ids
}

func (p *Program) dependsOnFailure(id string, vars map[string]any, observed map[string]*Program) bool {
	otherwise := maps.Clone(vars)
	otherwise[id] = asSuccess(vars[id])
	holds, err := p.Holds(observe(vars, observed))
	wouldHold, wouldErr := p.Holds(observe(otherwise, observed))
	return holds != wouldHold || (err == nil) != (wouldErr == nil)
}

// observe evaluates the expressions of explore.observe with vars, and returns their values by name.
// If observed is nil, the run is not an exploration, and vars is returned unchanged.
func observe(vars map[string]any, observed map[string]*Program) map[string]any {
	if observed == nil {
		return vars
	}
	values := map[string]any{}
	for name, p := range observed {
		value, err := p.Eval(vars)
		if absent, ok := errors.AsType[Absent](err); ok {
			value = absent
		}
		values[name] = value
	}
	return values
}

// failedStatuses returns every status other than 200 in a response, including those of a
// multi-search's items. It returns nil for a pending request.
func failedStatuses(value any) (statuses []int) {
	if r, ok := value.(response); ok && r.answer() != (Answer{}) && r.answer().Status != http.StatusOK {
		statuses = append(statuses, r.answer().Status)
	}
	multi, _ := value.(MultiAnswer)
	for _, item := range multi.Items {
		statuses = append(statuses, failedStatuses(item)...)
	}
	return statuses
}

// asSuccess returns a copy of a response in which every status is 200.
func asSuccess(value any) any {
	v := reflect.New(reflect.TypeOf(value))
	v.Elem().Set(reflect.ValueOf(value))
	v.Elem().FieldByName("Status").SetInt(http.StatusOK)
	switch r := v.Interface().(type) {
	case *PointAnswer:
		r.Successful = true
	case *MultiAnswer:
		r.Items = slices.Clone(r.Items)
		for i := range r.Items {
			r.Items[i].Status = http.StatusOK
		}
	}
	return v.Elem().Interface()
}
