package documents

import "github.com/wlmsim/wlmsim/cluster"

// Kinds of errors, named as in OpenSearch.
const (
	BadDocument  cluster.Kind = "mapper_parsing_exception"          // or a bad mapping
	UnknownField cluster.Kind = "strict_dynamic_mapping_exception"  // in a document
	Conflict     cluster.Kind = "version_conflict_engine_exception" // the condition of a write is not met
	Missing      cluster.Kind = "document_missing_exception"        // for an update
	Full         cluster.Kind = "circuit_breaking_exception"        // the store is at its capacity
	BadQuery     cluster.Kind = "query_shard_exception"             // it does not fit the mapping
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
