package documents

import "github.com/wlmsim/wlmsim/cluster"

// These error kinds are named as in OpenSearch.
const (
	BadDocument  cluster.Kind = "mapper_parsing_exception"          // A document or a mapping is invalid.
	UnknownField cluster.Kind = "strict_dynamic_mapping_exception"  // A strict mapping lacks a field of the document.
	Conflict     cluster.Kind = "version_conflict_engine_exception" // The condition of a write is not met.
	Missing      cluster.Kind = "document_missing_exception"        // An update found no document.
	Full         cluster.Kind = "circuit_breaking_exception"        // The store is at its capacity.
	BadQuery     cluster.Kind = "query_shard_exception"             // A query does not fit the mapping.
)

func malformed(format string, args ...any) error {
	return cluster.Errorf(cluster.Parsing, format, args...)
}

func illegal(format string, args ...any) error {
	return cluster.Errorf(cluster.IllegalArgument, format, args...)
}

func errText(f *field) error {
	return illegal("Text fields are not optimised for operations that require per-document field data like aggregations and sorting, so these "+
		"operations are disabled by default. Please use a keyword field instead. Alternatively, set fielddata=true on [%s] in order to load "+
		"field data by uninverting the inverted index. Note that this can use significant memory.", f.path)
}
