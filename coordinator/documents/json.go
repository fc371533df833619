package documents

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
)

// object is a decoded JSON object.
type object = map[string]any

// Decode decodes JSON into the form that this package expects, in which numbers are json.Number values
// and so keep their digits. It returns nil if the text is empty or invalid.
func Decode(text []byte) (v any) {
	if len(text) == 0 {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if d.Decode(&v) != nil {
		return nil
	}
	return v
}

func encode(v any) []byte {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // Encode cannot fail, because v was decoded from JSON.
	return bytes.TrimSpace(out.Bytes())
}

// members iterates over the members of an object, sorted by name. It yields nothing for any other value.
func members(v any) iter.Seq2[string, any] {
	o, _ := v.(object)
	return func(yield func(string, any) bool) {
		for _, name := range slices.Sorted(maps.Keys(o)) {
			if !yield(name, o[name]) {
				return
			}
		}
	}
}

// listOf returns the elements of an array. It returns nil for null, and wraps any other value in a list
// of one.
func listOf(v any) []any {
	if list, ok := v.([]any); ok || v == nil {
		return list
	}
	return []any{v}
}

// textOf returns a value as unquoted text, and "" for null. OpenSearch treats "5" and 5 alike.
func textOf(v any) string {
	if text, ok := v.(string); ok || v == nil {
		return text
	}
	return fmt.Sprint(v)
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
