package documents

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// field is the definition of one document field in an index's mapping: its dotted path, its type (such as
// keyword or long) and its parameters.
type field struct {
	path, typ string
	params    object   // params has the mapping parameters, such as format or analyzer.
	children  []string // children names the field's properties or subfields.
	// typeUncertain is set if the field was mapped dynamically in an index that has dynamic templates.
	// wlmsim ignores those templates, so OpenSearch might have chosen another type.
	typeUncertain bool
}

// integerBits has the size in bits of each integer field type.
var integerBits = map[string]int{"long": 64, "integer": 32, "short": 16, "byte": 8}

func (f *field) param(name string) string { return textOf(f.params[name]) }
func (f *field) isObject() bool           { return f.typ == "object" || f.typ == "nested" }
func (f *field) isFloat() bool            { return f.typ == "float" || f.typ == "double" }
func (f *field) isNumber() bool           { return f.isFloat() || integerBits[f.typ] > 0 }
func (f *field) hasNumericTerms() bool    { return f.isNumber() || f.typ == "date" || f.typ == "boolean" }

func (f *field) childrenKey() string {
	if f.isObject() {
		return "properties"
	}
	return "fields"
}

// lacksFieldData reports whether f is a text field without fielddata, which cannot be used for sorting
// or aggregations.
func (f *field) lacksFieldData() bool {
	return f.typ == "text" && !f.typeUncertain && f.param("fielddata") != "true"
}

// evaluated reports whether wlmsim can query and sort by this field with the same results as OpenSearch.
// It cannot if the field has, for example, a custom analyzer or a geo type.
func (f *field) evaluated() bool {
	switch {
	case f.typeUncertain:
		return false
	case f.typ == "text":
		return cmp.Or(f.param("analyzer"), "standard") == "standard" && f.param("index") != "false"
	case f.typ == "keyword":
		return f.param("normalizer") == ""
	case f.typ == "date":
		return knownFormats(f.param("format"))
	}
	return f.isNumber() || f.typ == "boolean"
}

// term converts a JSON value from a document to the form in which the field's values are compared: an
// int64, a float64 or a string. It returns nil if wlmsim cannot query or sort by the field.
func (f *field) term(v any) (any, error) {
	if !f.evaluated() {
		return nil, nil
	}
	term, err := f.bound(v)
	if bits := integerBits[f.typ]; bits > 0 && err == nil {
		if fraction, ok := term.(float64); ok {
			term = strconv.FormatFloat(math.Trunc(fraction), 'f', 0, 64)
		}
		return strconv.ParseInt(textOf(term), 10, bits)
	}
	return term, err
}

// bound converts a value from a query, such as a range's lower bound, to the type of the field. Unlike
// [field.term], it keeps a fraction for an integer field, so that "greater than 1.5" is exact.
func (f *field) bound(v any) (any, error) {
	text := textOf(v)
	switch _, isObject := v.(object); {
	case isObject:
		return nil, illegal("an object is not a valid value of type [%s]", f.typ)
	case f.typ == "date":
		t, err := dateParser{formats: f.param("format"), zone: time.UTC}.parse(text)
		return t.UnixMilli(), err
	case f.typ == "boolean" && text == "true":
		return int64(1), nil
	case f.typ == "boolean" && (text == "false" || text == ""):
		return int64(0), nil
	case f.typ == "boolean":
		return nil, illegal("Can't parse boolean value [%s], expected [true] or [false]", text)
	case !f.isNumber():
		return text, nil
	}

	if n, err := strconv.ParseInt(text, 10, 64); err == nil && !f.isFloat() {
		return n, nil
	}
	bits := 64
	if f.typ == "float" {
		bits = 32
	}
	n, err := strconv.ParseFloat(text, bits)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return nil, illegal("For input string: %q", text)
	}
	return n, nil
}

// word matches one word of a text, approximately as OpenSearch's standard analyzer splits it: letters and
// digits, with the punctuation that Unicode allows within words and numbers.
var word = regexp.MustCompile(`[\p{Han}\p{Hiragana}\p{So}]|(?:[^\PL\p{Han}\p{Hiragana}](?:['’.:]\pL)*|\pN(?:[.,;']\pN)*|[_\pM])+`)

func appendWords(terms []any, text string) []any {
	for part := range strings.FieldsSeq(strings.ToLower(text)) {
		// Most parts are plain ASCII words, which can skip the slow regular expression.
		if strings.TrimLeft(part, "abcdefghijklmnopqrstuvwxyz0123456789") == "" {
			terms = append(terms, part)
			continue
		}
		for _, w := range word.FindAllString(part, -1) {
			terms = append(terms, w)
		}
	}
	return terms
}

// terms returns a document's values for the field. A text field has one term per word.
func (f *field) terms(d *Document) (terms []any) {
	for _, v := range d.values {
		switch {
		case v.path != f.path || v.term == nil:
		case f.typ == "text":
			terms = appendWords(terms, textOf(v.term))
		default:
			terms = append(terms, v.term)
		}
	}
	return terms
}

// compareTerms compares two strings or two numbers.
func compareTerms(a, b any) int {
	switch a := a.(type) {
	case string:
		return strings.Compare(a, textOf(b))
	case int64:
		if b, ok := b.(int64); ok {
			return cmp.Compare(a, b)
		}
	}
	return cmp.Compare(floatOf(a), floatOf(b))
}

func floatOf(term any) float64 {
	if n, ok := term.(int64); ok {
		return float64(n)
	}
	f, _ := term.(float64)
	return f
}
