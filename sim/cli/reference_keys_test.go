package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/engines"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// schemaNode is the part of the JSON schema that the reference uses.
type schemaNode struct {
	Defs        map[string]schemaNode `json:"$defs"`
	Ref         string                `json:"$ref"`
	Description string
	Properties  map[string]schemaNode
	Required    []string
	AnyOf       []schemaNode
	Enum        []any
	Type        any
	Minimum     *float64
	Maximum     *float64
}

// keyTables documents the keys of scenario files.
type keyTables struct {
	schema     schemaNode
	documented map[string]bool // definitions such as Load.rate
}

func newKeyTables(t *testing.T) *keyTables {
	k := &keyTables{documented: map[string]bool{}}
	require.NoError(t, json.Unmarshal(scenario.Schema(), &k.schema))
	k.schema.Defs["File"] = k.schema
	return k
}

// mapping returns the table for a definition of the schema.
func (k *keyTables) mapping(name string) string {
	def := k.schema.Defs[name]
	if def.Properties == nil { // it has a short form, too
		def = def.AnyOf[len(def.AnyOf)-1]
	}
	return k.table(def)
}

// stepKeys returns the table of the keys that every step accepts.
func (k *keyTables) stepKeys() string {
	keys := map[string]schemaNode{"expect": {Ref: "Action.expect"}, "allow_no_effect": {Ref: "Action.allow_no_effect"}}
	for name := range k.schema.Defs {
		if key, ok := strings.CutPrefix(name, "Step."); ok {
			keys[key] = schemaNode{Ref: name}
		}
	}
	return k.table(schemaNode{Properties: keys})
}

// actions returns a section for each request, fault and check. descriptions has further prose by action.
func (k *keyTables) actions(descriptions string) string {
	notes := map[string]string{}
	for _, d := range parseDescriptions(descriptions) {
		for _, name := range d.names {
			notes[name] += d.text + "\n\n"
		}
	}
	var w strings.Builder
	forms := k.schema.Defs["Action"].AnyOf
	for _, item := range scenario.Catalog() {
		i := slices.IndexFunc(forms, func(n schemaNode) bool { return slices.Contains(n.Required, item.Name) })
		if i < 0 {
			continue
		}
		k.documented["Action."+item.Name] = true
		delete(forms[i].Properties, item.Name)
		delete(forms[i].Properties, "expect")
		delete(forms[i].Properties, "allow_no_effect")
		if item.Name == "create_index" { // It shares its type with cluster.indices, but rejects these keys.
			delete(forms[i].Properties, "cpu")
			delete(forms[i].Properties, "memory")
		}
		fmt.Fprintf(&w, "## %s\n\n%s.\n\n```yaml\n%s\n```\n\n", item.Name, sentence(item.Means), strings.TrimSpace(item.Example))
		fmt.Fprintf(&w, "%s\n\n%s\n", notes[item.Name], k.table(forms[i]))
	}
	return w.String()
}

func (k *keyTables) table(of schemaNode) string {
	if len(of.Properties) == 0 {
		return ""
	}
	table := markdownHeader("Key", "Value", "Description")
	for _, key := range slices.Sorted(maps.Keys(of.Properties)) {
		name := strings.TrimPrefix(of.Properties[key].Ref, "#/$defs/")
		k.documented[name] = true
		def := k.schema.Defs[name]
		about := sentence(strings.TrimPrefix(strings.TrimPrefix(def.Description, key+" "), "is "))
		if slices.Contains(of.Required, key) {
			about += " Required."
		}
		table += markdownRow("`"+key+"`", k.allowed(def), about)
	}
	return table
}

func (k *keyTables) undocumented() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k.schema.Defs)), func(name string) bool {
		return k.documented[name] || !strings.Contains(name, ".")
	})
}

// allowed summarizes the values that a key accepts.
func (k *keyTables) allowed(n schemaNode) string {
	switch {
	case n.Ref != "":
		return k.allowed(k.schema.Defs[strings.TrimPrefix(n.Ref, "#/$defs/")])
	case len(n.Enum) > 0:
		var values []string
		for _, value := range n.Enum {
			values = append(values, fmt.Sprint(value))
		}
		return codeList(values)
	case n.Minimum != nil && n.Maximum != nil:
		return fmt.Sprintf("%.0f to %.0f", *n.Minimum, *n.Maximum)
	case n.Minimum != nil:
		return fmt.Sprintf("at least %.0f", *n.Minimum)
	case len(n.AnyOf) > 0 && n.AnyOf[0].Description != "":
		short, _, _ := strings.Cut(n.AnyOf[0].Description, ", such as")
		if n.AnyOf[len(n.AnyOf)-1].Ref != "" { // think
			short += " or mapping"
		}
		return strings.TrimPrefix(short, "a ")
	case len(n.AnyOf) > 0 && slices.Contains(n.AnyOf[0].Enum, any(wlm.Profile310)): // The other form is 3.10 without quotes.
		return k.allowed(n.AnyOf[0])
	case len(n.AnyOf) > 0:
		var forms []string
		for _, form := range n.AnyOf {
			forms = append(forms, k.allowed(form))
		}
		return strings.Join(slices.Compact(forms), " or ")
	}
	kind, single := n.Type.(string)
	if !single { // any scalar
		return "expression"
	}
	return cmp.Or(map[string]string{"array": "list", "object": "mapping"}[kind], kind)
}

// catalogTable lists the named steps or the invariants.
func catalogTable(kind scenario.Kind) string {
	table := markdownHeader("Name", "Description")
	for _, item := range scenario.Catalog() {
		if item.Kind == kind {
			table += markdownRow("`"+item.Name+"`", sentence(item.Means)+".")
		}
	}
	return table
}

// engineTable says which engine honors which key.
func engineTable() string {
	table := markdownHeader(slices.Concat([]string{"Keys"}, engines.Names, []string{"Note"})...)
	for _, e := range engines.Table {
		row := []string{codeList(strings.Fields(e.Keys))}
		for i := range engines.Names {
			cell := "yes"
			for word, set := range map[string]engines.Engine{"ignored": e.Ignored, "error": e.Rejected, "limited": e.Limited} {
				if set&(1<<i) != 0 {
					cell = word
				}
			}
			row = append(row, cell)
		}
		table += markdownRow(append(row, e.Note)...)
	}
	return table
}

func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] }
