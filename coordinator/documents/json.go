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

// Decode decodes JSON as this package takes it: numbers keep their digits. It returns nil for
// a text that is empty or invalid.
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
	_ = e.Encode(v) // it was decoded from JSON
	return bytes.TrimSpace(out.Bytes())
}

// members iterates over an object in the order of its names. Other values have none.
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

// listOf returns the elements of an array, none for null, and any other value alone.
func listOf(v any) []any {
	if list, ok := v.([]any); ok || v == nil {
		return list
	}
	return []any{v}
}

// textOf returns a value without quotes, and "" for null: OpenSearch takes "5" for 5.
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
