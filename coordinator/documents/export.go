package documents

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// exportedView is the JSON form of a [View]. In a cross-cluster search, the remote cluster sends it to
// the coordinating cluster, which evaluates the query.
type exportedView struct {
	Index           cluster.Index
	Filter, Mapping []byte
	// Guessed is true for the path of each field whose type wlmsim inferred and OpenSearch might have
	// chosen differently; see field.typeUncertain.
	Guessed   map[string]bool
	Documents []Document
}

// Export serializes the view's index, mapping and documents, for [Import] in another cluster.
func (v View) Export() []byte {
	x := exportedView{
		Index:   *v.Index,
		Filter:  encode(v.Filter),
		Mapping: encode(v.mapping.definition("")),
		Guessed: map[string]bool{},
	}
	for path, f := range v.mapping {
		x.Guessed[path] = f.typeUncertain
	}
	for _, d := range v.documents {
		x.Documents = append(x.Documents, *d)
	}
	// Marshal cannot fail: x has only plain data and a cluster.Index, which is already encoded as JSON as
	// part of the cluster state.
	data, _ := json.Marshal(x)
	return data
}

// Import decodes what [View.Export] returned in a remote cluster. It renames the index to name, which
// includes the cluster's alias, as in far:logs.
func Import(name string, data []byte) (View, error) {
	var x exportedView
	if err := json.Unmarshal(data, &x); err != nil {
		return View{}, fmt.Errorf("decode the documents of %s: %w", name, err)
	}
	x.Index.Name = name
	v := View{Index: &x.Index, Filter: Decode(x.Filter), mapping: newMapping()}
	if err := v.mapping.merge("", Decode(x.Mapping)); err != nil {
		return View{}, err
	}
	for path, f := range v.mapping {
		f.typeUncertain = x.Guessed[path]
	}
	for _, d := range x.Documents {
		d.Index = name
		p := parser{mapping: v.mapping, document: &d}
		// Export does not serialize a document's parsed field values, so parse them from its JSON source
		// again. An error is ignored: the document was valid when it was written, and must stay
		// searchable even if the current mapping would reject it.
		_ = p.parse()
		v.documents = append(v.documents, &d)
	}
	return v, nil
}

// compareIndices orders index names that may have a cluster prefix, as in far:logs. It compares the
// names without the prefix first, and then the prefixes, so a local index wins a tie.
func compareIndices(a, b string) int {
	i, j := strings.IndexByte(a, ':')+1, strings.IndexByte(b, ':')+1
	return cmp.Or(strings.Compare(a[i:], b[j:]), strings.Compare(a[:i], b[:j]))
}
