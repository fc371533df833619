package scenario

import "reflect"

// maxFullPaths keeps the suggestion short for a file with many groups or loads.
const maxFullPaths = 3

// fullPaths suggests complete paths for a --set path whose beginning is missing. For example, both "node_limit"
// and "analytics.node_limit" can give "groups.analytics.node_limit".
func fullPaths(file reflect.Value, short string) (paths []string) {
	suggest := func(prefix string, keys ...string) {
		if i, _ := match(short, keys); i >= 0 && len(paths) < maxFullPaths {
			paths = append(paths, prefix+"."+short)
		}
	}
	for _, section := range membersOf(file) {
		v := section.value
		if v.Kind() == reflect.Struct {
			suggest(section.name, namesOf(membersOf(v))...)
		}
		if v.Kind() != reflect.Slice {
			continue
		}
		nameField, named := keyed(v.Type())
		for i := 0; named && i < v.Len(); i++ {
			name := v.Index(i).FieldByIndex(nameField.index).String()
			suggest(section.name, name)
			suggest(section.name+"."+name, namesOf(membersOf(v.Index(i)))...)
		}
	}
	return paths
}
