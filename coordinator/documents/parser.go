package documents

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/breaker"
)

// value is one value of a field in a document.
type value struct {
	path string
	// term is the value in the form that queries compare: an int64, a float64 or a string. It is nil if
	// wlmsim cannot query the field; see [field.evaluated].
	term any
}

// parser extracts the field values from a document's JSON source. If it finds unmapped fields, it adds
// them to a copy of the mapping (dynamic mapping).
type parser struct {
	mapping  mapping
	cloned   bool
	document *Document
}

var metadata = []string{"_id", "_index", "_routing", "_seq_no", "_source", "_version"}

func (p *parser) parse() error {
	if err := breaker.CheckNesting(p.document.Source); err != nil {
		return cluster.Errorf(BadDocument, "failed to parse: %v", err)
	}
	source, ok := Decode(p.document.Source).(object)
	if !ok {
		return cluster.Errorf(BadDocument, "failed to parse")
	}
	p.document.values = []value{{"_id", p.document.ID}, {"_index", p.document.Index}}
	return p.add(p.mapping[""], source, "true")
}

// add records the value v of a field, and recurses into arrays and objects. dynamic is the inherited
// mapping parameter (true, false or strict) that decides what happens to unmapped fields.
func (p *parser) add(f *field, v any, dynamic string) error {
	switch list, many := v.([]any); {
	case f.param("enabled") == "false":
		return nil
	case many:
		for _, one := range list {
			if err := p.add(f, one, dynamic); err != nil {
				return err
			}
		}
		return nil
	case !f.isObject():
		return p.addLeaf(f, v, true)
	}
	if _, ok := v.(object); !ok && v != nil {
		return cluster.Errorf(BadDocument,
			"object mapping for [%s] tried to parse field [%[1]s] as object, but found a concrete value", f.path)
	}

	before := len(p.document.values)
	for name, inner := range members(v) {
		if err := p.addMember(f, name, inner, cmp.Or(f.param("dynamic"), dynamic)); err != nil {
			return err
		}
	}
	if f.typ == "nested" {
		// Discard the values inside a field of type nested. In OpenSearch only a "nested" query can match
		// them, and wlmsim does not implement that query type.
		p.document.values = p.document.values[:before]
	}
	return nil
}

func (p *parser) addMember(of *field, name string, v any, dynamic string) error {
	if first, rest, dotted := strings.Cut(name, "."); dotted {
		name, v = first, object{rest: v}
	}

	path := join(of.path, name)
	root := p.mapping[""]
	switch {
	case name == "":
		return cluster.Errorf(BadDocument, "failed to parse: field name cannot be an empty string")
	case slices.Contains(metadata, path):
		return cluster.Errorf(BadDocument,
			"Field [%s] is a metadata field and cannot be added inside a document. Use the index API request parameters.",
			name)
	case p.mapping[path] != nil:
		return p.add(p.mapping[path], v, dynamic)
	case dynamic == "strict":
		return cluster.Errorf(UnknownField,
			"mapping set to strict, dynamic introduction of [%s] within [%s] is not allowed",
			name, cmp.Or(of.path, "_doc"))
	}

	// The field is not mapped yet, so its type is inferred from this value.
	definition := dynamicMapping(v, root.param("date_detection") != "false")
	if definition == nil || dynamic == "false" {
		return nil
	}

	// The new field goes into a copy of the mapping, since the document may still be rejected.
	if !p.cloned {
		p.mapping, p.cloned = maps.Clone(p.mapping), true
	}
	if err := p.mapping.merge(of.path, object{"properties": object{name: definition}}); err != nil {
		return err
	}
	p.mapping[path].typeUncertain = root.params["dynamic_templates"] != nil
	return p.add(p.mapping[path], v, dynamic)
}

// dynamicMapping infers the definition of a new field from its first value. It returns nil if the field
// has no value.
func dynamicMapping(v any, dates bool) object {
	switch v := v.(type) {
	case []any:
		for _, one := range v {
			if definition := dynamicMapping(one, dates); definition != nil {
				return definition
			}
		}
	case object:
		return object{}
	case bool:
		return object{"type": "boolean"}
	case json.Number:
		if strings.ContainsAny(string(v), ".eE") {
			return object{"type": "float"}
		}
		return object{"type": "long"}
	case string:
		const slashes = "yyyy/MM/dd HH:mm:ss||yyyy/MM/dd"
		if dates && len(v) > len("2011") && isDate("date_optional_time", v) {
			return object{"type": "date"}
		} else if dates && isDate(slashes, v) {
			return object{"type": "date", "format": slashes + "||epoch_millis", "print_format": "yyyy/MM/dd HH:mm:ss"}
		}
		keyword := object{"type": "keyword", "ignore_above": json.Number("256")}
		return object{"type": "text", "fields": object{"keyword": keyword}}
	}
	return nil
}

// addLeaf records v as a value of the non-object field f and of f's subfields. If copies is set, v is
// also recorded for the fields that f's mapping parameter copy_to names.
func (p *parser) addLeaf(f *field, v any, copies bool) error {
	if v == nil {
		v = f.params["null_value"]
	}
	if v == nil || v == "" && f.isNumber() {
		return nil
	}
	if size := p.document.size(); size > Capacity {
		// Subfields and copy_to record one value many times, so even a small source can outgrow the
		// store while it is parsed.
		return errFull("document", size, Capacity, "index fewer values")
	}

	term, err := f.term(v)
	if err != nil && f.param("ignore_malformed") != "true" {
		return cluster.Errorf(BadDocument,
			"failed to parse field [%s] of type [%s] in document with id '%s'. Preview of field's value: '%v'",
			f.path, f.typ, p.document.ID, v)
	}
	longest, limitErr := strconv.Atoi(f.param("ignore_above")) // limitErr is not nil if ignore_above is unset.
	tooLong := limitErr == nil && utf8.RuneCountInString(textOf(v)) > longest
	if err == nil && !tooLong {
		p.document.values = append(p.document.values, value{f.path, term})
	}

	var others []*field
	for _, name := range f.children {
		others = append(others, p.mapping[join(f.path, name)])
	}
	for _, path := range listOf(f.params["copy_to"]) {
		if to := p.mapping[textOf(path)]; to != nil && copies {
			others = append(others, to)
		}
	}
	for _, other := range others {
		if err := p.addLeaf(other, v, false); err != nil {
			return err
		}
	}
	return nil
}
