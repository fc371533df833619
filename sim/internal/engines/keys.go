package engines

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Key is a key that a file sets.
type Key struct {
	Name  string // Name is the key's name in [Table], such as index.cpu.
	Path  string // Path is its place in the file, such as cluster.indices.logs.cpu.
	Value reflect.Value
}

// walk visits each key that a file sets, and the keys within it if visit returns true. A key
// that is set to zero is visited only if its field is a pointer.
func walk(f *scenario.File, visit func(Key) bool) { walkValue(reflect.ValueOf(f), "", visit) }

func walkValue(v reflect.Value, path string, visit func(Key) bool) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Map:
		for name, item := range v.Seq2() {
			walkValue(item, path+"."+name.String(), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			walkValue(v.Index(i), path+itemPath(v.Index(i), i), visit)
		}
	case reflect.Struct:
		walkStruct(v, path, visit)
	}
}

func walkStruct(v reflect.Value, path string, visit func(Key) bool) {
	for _, field := range reflect.VisibleFields(v.Type()) {
		tag, form, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		value := v.FieldByIndex(field.Index)
		if value.IsZero() || tag == "" && form != "list" {
			continue
		}
		k := Key{
			Name:  nameOf(v.Type(), field),
			Path:  strings.TrimPrefix(path+"."+tag, "."),
			Value: reflect.Indirect(value),
		}
		switch {
		case tag == "":
			walkValue(value, path, visit)
		case !visit(k):
		// Do not add the action's name to the path, because in the file its options are keys of the step itself.
		case form == "action":
			walkValue(value, path, visit)
		default:
			walkValue(value, k.Path, visit)
		}
	}
}

// itemPath returns the last part of the path of a list's item: its name, or else its index.
func itemPath(item reflect.Value, i int) string {
	if item.Kind() == reflect.Struct && item.Type().Field(0).Tag.Get("yaml") == ",key" {
		return "." + item.Field(0).String()
	}
	return fmt.Sprintf("[%d]", i)
}

var wordStart = regexp.MustCompile(`\B[A-Z]`)

// nameOf returns the name that a field of the struct t has in [Table], such as index.cpu. The part before the dot
// comes from the struct that declares the field.
func nameOf(t reflect.Type, field reflect.StructField) string {
	tag, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
	owner := t.Name()
	if n := len(field.Index); n > 1 {
		owner = t.FieldByIndex(field.Index[:n-1]).Name
	}
	switch owner {
	case "File":
		return tag
	case "Action":
		owner = "Step"
	case "Named":
		owner = "Request"
	// Name a key of Network after the struct that embeds it, Cluster or Link, because engines treat the keys of
	// those two differently.
	case "Network":
		owner = t.Name()
	}
	return strings.ToLower(wordStart.ReplaceAllString(owner, "_$0")) + "." + tag
}
