package documents

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// mapping has the fields of an index, keyed by their dotted paths. The root object has the path "".
// Searches read a mapping through a [View] without locking, so it must be cloned before a change.
type mapping map[string]*field

// maxFields and maxDepth limit the number of fields in a mapping and their nesting depth. maxDepth is
// OpenSearch's default. maxFields is above OpenSearch's default of 1,000, because an index setting can
// raise that limit.
const maxFields, maxDepth = 10000, 20

var fieldTypes = strings.Fields(`
	alias binary boolean byte completion constant_keyword date date_nanos date_range double double_range
	flat_object float float_range geo_point geo_shape half_float integer integer_range ip ip_range join
	keyword knn_vector long long_range match_only_text nested object percolator rank_feature
	rank_features scaled_float search_as_you_type semantic short text token_count unsigned_long version
	wildcard xy_point xy_shape`)

func newMapping() mapping { return mapping{"": {typ: "object"}} }

// CheckMapping validates the definition of an index mapping. skipped names the parts of it that wlmsim
// accepts but ignores, such as dynamic_templates.
func CheckMapping(definition any) (skipped []string, err error) {
	for name := range members(definition) {
		switch name {
		case "properties", "dynamic", "date_detection", "_meta", "enabled":
		case "dynamic_templates", "dynamic_date_formats", "numeric_detection", "derived",
			"_source", "_routing", "_field_names":
			skipped = append(skipped, "mapping ["+name+"]")
		default:
			return nil, cluster.Errorf(BadDocument, "Root mapping definition has unsupported parameters:  [%s]", name)
		}
	}
	return skipped, newMapping().merge("", definition)
}

// PutMapping merges a definition into the mappings of indices. If it fails, no mapping has changed.
func (s *Store) PutMapping(indices []*cluster.Index, definition any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	merged := make([]mapping, len(indices))
	growth := 0
	for i, x := range indices {
		merged[i] = maps.Clone(s.indexLocked(x).mapping)
		if err := merged[i].merge("", definition); err != nil {
			return err
		}
		growth += merged[i].size() - s.indexLocked(x).mappingBytes
		if err := s.checkMappingsLocked(growth); err != nil {
			return err
		}
	}
	for i, x := range indices {
		s.setMappingLocked(s.indexLocked(x), merged[i])
	}
	return nil
}

// Mapping returns the mapping of an index as JSON. A nil store returns the mapping with which the index
// was created.
func (s *Store) Mapping(x *cluster.Index) []byte {
	if s == nil {
		return []byte(cmp.Or(x.Mapping, "{}"))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return encode(s.indexLocked(x).mapping.definition(""))
}

func (m mapping) definition(path string) object {
	f := m[path]
	all, inner := object{}, object{}
	maps.Copy(all, f.params)
	for _, name := range f.children {
		inner[name] = m.definition(join(path, name))
	}
	if len(inner) > 0 {
		all[f.childrenKey()] = inner
	}
	if f.typ != "object" || len(inner) == 0 && path != "" {
		all["type"] = f.typ
	}
	return all
}

// merge adds the definition of a field, with all its properties and subfields. It fails if that would
// change the type of an existing field.
func (m mapping) merge(path string, definition any) error {
	given, ok := definition.(object)
	f := &field{path: path, typ: cmp.Or(textOf(given["type"]), "object"), params: object{}}
	old := cmp.Or(m[path], f)
	switch {
	case !ok:
		return cluster.Errorf(BadDocument, "Expected map for property [fields] on field [%s] but got [%v]",
			path, definition)
	case !slices.Contains(fieldTypes, f.typ):
		return cluster.Errorf(BadDocument, "No handler for type [%s] declared on field [%s]", f.typ, path)
	case old.typ != f.typ && (given["type"] != nil || !old.isObject()):
		return illegal("mapper [%s] cannot be changed from type [%s] to [%s]", path, old.typ, f.typ)
	case len(m) > maxFields:
		return illegal("Limit of total fields [%d] has been exceeded", maxFields)
	case strings.Count(path, ".") >= maxDepth:
		return illegal("Limit of mapping depth [%d] has been exceeded due to object field [%s]", maxDepth, path)
	}

	f.typ, f.children, f.typeUncertain = old.typ, slices.Clip(old.children), old.typeUncertain
	maps.Copy(f.params, old.params)
	maps.Copy(f.params, given)
	delete(f.params, "type")
	delete(f.params, f.childrenKey())
	if dynamic := f.param("dynamic"); dynamic != "" {
		// Store "dynamic" as a string, because OpenSearch returns it as one even if the client sent a
		// boolean.
		f.params["dynamic"] = dynamic
	}
	m[path] = f

	for name, child := range members(given[f.childrenKey()]) {
		if first, rest, dotted := strings.Cut(name, "."); dotted {
			name, child = first, object{"properties": object{rest: child}}
		}
		if name == "" {
			return cluster.Errorf(BadDocument, "name cannot be empty string")
		}
		if m[join(path, name)] == nil {
			f.children = append(f.children, name)
		}
		if err := m.merge(join(path, name), child); err != nil {
			return err
		}
	}
	return nil
}
