package cluster

import (
	"reflect"
	"unicode/utf8"
)

// checkText returns an [IllegalArgument] error if any string within v is not UTF-8. It inspects the value
// and not its JSON, because what encoding/json writes for an invalid byte depends on the Go version.
func checkText(v reflect.Value) error {
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			return Errorf(IllegalArgument, "text is not UTF-8: %.80q", v.String())
		}
	case reflect.Pointer, reflect.Interface:
		return checkText(v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			if err := checkText(field); err != nil {
				return err
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if err := checkText(v.Index(i)); err != nil {
				return err
			}
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			if err := firstOf(checkText(entry.Key()), checkText(entry.Value())); err != nil {
				return err
			}
		}
	}
	return nil
}
