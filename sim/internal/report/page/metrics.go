package page

import (
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
)

// metricTable gives the metrics of package outcome to the scripts of a page; see metrics.js.
type metricTable struct {
	ByName      map[string]formula `json:"by_name"`
	Columns     []string           `json:"columns"` // names, in order
	Usual       []string           `json:"usual"`   // columns that are shown even if they are 0
	Causes      []string           `json:"causes"`
	ErrorCauses []string           `json:"error_causes"`
}

// formula tells a script how to compute a metric from the JSON of some counts: multiply each field by its factor,
// and add the products.
type formula struct {
	Label   string         `json:"label"`
	Factors map[string]int `json:"factors"` // by the path of a field, such as causes.full_pool
}

// metricsFor returns the table for a page that gets its counts as the JSON of the struct type View, such as
// [result.Searches].
//
// Each metric is a sum of the view's fields, each times a constant factor. metricsFor finds a field's factor by
// evaluating the metric for a view that has 1 in that field and 0 in all others. The scripts then only multiply
// and add, and need no copy of the definitions.
func metricsFor[View any](countsOf func(View) outcome.Counts) metricTable {
	m := &outcome.Metrics
	t := metricTable{
		ByName: map[string]formula{}, Columns: namesOf(outcome.AllColumns()), Usual: namesOf(outcome.Usual()),
		Causes: namesOf(outcome.Causes()), ErrorCauses: namesOf(outcome.ErrorCauses()),
	}
	all := slices.Concat(outcome.AllColumns(), outcome.Causes(), outcome.ErrorCauses(),
		[]outcome.Metric{m.ServedInFull, m.OnlyTimedOut, m.Failed, m.Status429})
	for _, metric := range all {
		var view View
		f := formula{metric.Label, map[string]int{}}
		eachCount(reflect.ValueOf(&view).Elem(), "", func(path string, field reflect.Value) {
			field.Set(reflect.ValueOf(1).Convert(field.Type()))
			if factor := metric.Of(countsOf(view)); factor != 0 {
				f.Factors[path] = factor
			}
			field.SetZero()
		})
		t.ByName[metric.Name] = f
	}
	return t
}

// eachCount visits the integers of a struct, and of the structs within it, with their paths in JSON.
func eachCount(v reflect.Value, prefix string, visit func(path string, field reflect.Value)) {
	for field, value := range v.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case value.Kind() == reflect.Struct:
			eachCount(value, prefix+name+".", visit)
		case value.CanInt(), value.CanUint():
			visit(prefix+name, value)
		}
	}
}

func namesOf(metrics []outcome.Metric) (names []string) {
	for _, m := range metrics {
		names = append(names, m.Name)
	}
	return names
}
