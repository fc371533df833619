package documents

import (
	"math"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// criterion is one entry of a search's "sort" list: the field to sort by, the direction and any options.
type criterion struct {
	path       string
	descending bool
	options    object

	// field is the mapped field to sort by. Both field and missing depend on the index's mapping, so
	// [compiler.sorting] sets them for each index.
	field   *field
	missing any // missing is the sort key of a document that lacks the field.
}

func (c *criterion) option(name string) string { return textOf(c.options[name]) }

// missingIsGreatest reports whether a document without a value needs the greatest sort key. It does if
// it must come last in an ascending sort, or first in a descending one.
func (c *criterion) missingIsGreatest() bool {
	return c.descending == (c.option("missing") == "_first")
}

func (s *Search) readSort() error {
	for _, element := range listOf(s.Sort) {
		if path, ok := element.(string); ok {
			element = object{path: object{}}
		} else if _, ok := element.(object); !ok {
			return illegal("malformed sort format, within the sort array, an object, or an actual string are allowed")
		}
		for path, v := range members(element) {
			if err := s.readCriterion(path, v); err != nil {
				return err
			}
		}
	}
	if len(s.order) == 1 && s.order[0].path == "_score" && s.order[0].descending {
		s.order = nil
	}
	switch {
	case s.After != nil && s.order == nil:
		return illegal("Sort must contain at least one field.")
	case s.After != nil && len(s.After) != len(s.order):
		return illegal("search_after has %d value(s) but sort has %d.", len(s.After), len(s.order))
	}
	return nil
}

func (s *Search) readCriterion(path string, v any) error {
	options, long := v.(object)
	if !long {
		options = object{"order": v}
	}
	order := strings.ToUpper(textOf(options["order"]))
	if order != "" && order != "ASC" && order != "DESC" {
		return illegal("No enum constant org.opensearch.search.sort.SortOrder.%s", order)
	}
	if path == "_script" || path == "_geo_distance" {
		s.skip("sort [%s]", path)
		path, options = "_doc", nil
	}
	for name, v := range members(options) {
		switch {
		case name == "order" || name == "missing" || name == "unmapped_type":
		case name == "mode" && (v == "min" || v == "max"):
		case name == "mode" || name == "numeric_type" || strings.HasPrefix(name, "nested"):
			s.skip("[%s] of sort [%s]", name, path)
		default:
			return malformed("[field_sort] unknown field [%s]", name)
		}
	}
	descending := order == "DESC" || order == "" && path == "_score"
	s.order = append(s.order, criterion{path: path, options: options, descending: descending})
	return nil
}

// sorting resolves the sort criteria against the mapping of the compiler's index. It also converts the
// values of search_after, if any, to sort keys of the matching types.
func (c *compiler) sorting() (order []criterion, after []any) {
	for i, by := range c.order {
		if by.field = c.sortField(&by); by.field == nil {
			return nil, nil
		}
		by.missing = c.missing(&by)
		order = append(order, by)
		if c.After == nil {
			continue
		}
		switch v := c.After[i]; {
		case v == nil || textOf(v) == textOf(by.show(by.missing)):
			after = append(after, by.missing)
		case v != textOf(v) && !by.field.isFloat() && by.field.typ != "keyword":
			// This search_after value is not a string. Clients copy it from a hit's sort values, where
			// even dates and booleans are integers, so parse it as a long instead of as the field's type.
			after = append(after, c.bound(&field{typ: "long"}, v, nil, false))
		default:
			after = append(after, c.bound(by.field, v, nil, false))
		}
	}
	return order, after
}

func (c *compiler) sortField(by *criterion) *field {
	switch f := c.view.field(by.path); {
	case by.path == "_score":
		return &field{path: by.path, typ: "float"}
	case by.path == "_doc" || by.path == "_shard_doc":
		return &field{path: by.path, typ: "long"}
	case f == nil && by.option("unmapped_type") != "":
		return &field{path: by.path, typ: by.option("unmapped_type")}
	case f == nil:
		c.fail(cluster.Errorf(BadQuery, "No mapping found for [%s] in order to sort on", by.path))
	case f.lacksFieldData():
		c.fail(errText(f))
	case !f.evaluated():
		c.skip("sort by field [%s] of type [%s]", by.path, f.typ)
		return &field{path: "_doc", typ: "long"}
	default:
		return f
	}
	return nil
}

// missing returns the sort key for documents that lack the field. Unless the sort option "missing" gives
// a value, the key is the minimum or maximum of the field's type, or nil for a string field.
func (c *compiler) missing(by *criterion) any {
	var least, greatest any
	switch given, f := by.option("missing"), by.field; {
	case given != "" && given != "_first" && given != "_last" && f.path != "_doc":
		return c.bound(f, by.options["missing"], nil, false)
	case f.isFloat():
		least, greatest = math.Inf(-1), math.Inf(1)
	case f.typ == "long" || f.typ == "date":
		least, greatest = int64(math.MinInt64), int64(math.MaxInt64)
	case f.isNumber() || f.typ == "boolean":
		least, greatest = int64(math.MinInt32), int64(math.MaxInt32)
	}
	if by.missingIsGreatest() {
		return greatest
	}
	return least
}

func (c *criterion) key(h *Hit) any {
	switch terms := c.field.terms(h.Document); {
	case c.field.path == "_score":
		return float64(h.Score)
	case c.field.path == "_doc":
		return h.SeqNo
	case c.field.path == "_shard_doc":
		return int64(h.Shard)<<32 | h.SeqNo
	case len(terms) == 0:
		return c.missing
	case c.option("mode") == "max" || c.descending && c.option("mode") != "min":
		return slices.MaxFunc(terms, compareTerms)
	default:
		return slices.MinFunc(terms, compareTerms)
	}
}

// show converts a sort key to the form that a response shows.
func (c *criterion) show(key any) any {
	switch {
	case key == math.Inf(1):
		return "Infinity"
	case key == math.Inf(-1):
		return "-Infinity"
	case c.field.typ == "float":
		return float32(floatOf(key))
	}
	return key
}

func (s *Search) compareKeys(a, b []any) int {
	for i, by := range s.order {
		order := 0
		switch {
		case a[i] != nil && b[i] != nil:
			order = compareTerms(a[i], b[i])
		case a[i] == b[i]:
		case (a[i] == nil) == by.missingIsGreatest():
			order = 1
		default:
			order = -1
		}
		if by.descending {
			order = -order
		}
		if order != 0 {
			return order
		}
	}
	return 0
}
