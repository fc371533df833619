package documents

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// exportedView is a view on its way to the cluster that evaluates a cross-cluster search.
type exportedView struct {
	Index           cluster.Index
	Filter, Mapping []byte
	Guessed         map[string]bool // This has field.guessed for each path.
	Documents       []Document
}

// Export encodes a view for [Import].
func (v View) Export() []byte {
	x := exportedView{
		Index:   *v.Index,
		Filter:  encode(v.Filter),
		Mapping: encode(v.mapping.definition("")),
		Guessed: map[string]bool{},
	}
	for path, f := range v.mapping {
		x.Guessed[path] = f.guessed
	}
	for _, d := range v.documents {
		x.Documents = append(x.Documents, *d)
	}
	data, _ := json.Marshal(x) // It cannot fail: the index has already been encoded for the cluster state.
	return data
}

// Import decodes the view of a remote index, and gives it a name such as far:logs.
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
		f.guessed = x.Guessed[path]
	}
	for _, d := range x.Documents {
		d.Index = name
		p := parser{mapping: v.mapping, document: &d}
		_ = p.parse() // it was valid when it was written, whatever the mapping says now
		v.documents = append(v.documents, &d)
	}
	return v, nil
}

// compareIndices orders indices by their own names, and then by cluster, the local one first.
func compareIndices(a, b string) int {
	i, j := strings.IndexByte(a, ':')+1, strings.IndexByte(b, ':')+1
	return cmp.Or(strings.Compare(a[i:], b[j:]), strings.Compare(a[:i], b[:j]))
}
