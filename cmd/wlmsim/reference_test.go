package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

var update = flag.Bool("update", false, "write docs/reference.md anew")

const (
	referencePage  = "../../docs/reference.md"
	writeReference = "go test ./cmd/wlmsim -run Reference -update"
)

// docs/reference.md is written from the commands, the schema and the catalog.
func TestTheReferenceIsUpToDate(t *testing.T) {
	want := reference(t)
	if *update {
		require.NoError(t, os.WriteFile(referencePage, []byte(want), 0o666))
	}
	text, err := os.ReadFile(referencePage)
	require.NoError(t, err)
	require.Equal(t, want, string(text), "docs/reference.md is out of date: %s", writeReference)
}

func reference(t *testing.T) string {
	var page strings.Builder
	fmt.Fprintf(&page, `# Reference

All commands, and the whole language of scenario files. To begin, see the [README](../README.md); [scenarios](../scenarios/README.md) has examples. [Limits](limits.md) has the maximum sizes of files, runs and requests.

<!-- Written by: %s -->

`, writeReference)
	writeCommands(&page)
	var schema schemaNode
	require.NoError(t, json.Unmarshal(scenario.Schema(), &schema))
	writeLanguage(&page, schema)
	return page.String()
}

func writeCommands(w io.Writer) {
	root := newRoot(streams{in: strings.NewReader(""), out: io.Discard, err: io.Discard})
	fmt.Fprintf(w, "## Commands\n\n%s\n\n", root.Long)
	for _, c := range root.Commands() {
		if !c.IsAvailableCommand() || c.Name() == "scenario" || c.Name() == "completion" {
			continue
		}
		about := c.Long
		if about == "" {
			about = c.Short + "."
		}
		fmt.Fprintf(w, "### wlmsim %s\n\n```text\n%s\n\n%s\n", c.Name(), c.UseLine(), strings.TrimSpace(about))
		if c.Example != "" {
			fmt.Fprintf(w, "\nExamples:\n%s\n", strings.TrimRight(c.Example, "\n"))
		}
		if flags := flagsOf(c); flags != "" {
			fmt.Fprintf(w, "\nFlags:\n%s", flags)
		}
		fmt.Fprint(w, "```\n\n")
	}
}

func flagsOf(c *cobra.Command) string {
	flags := c.LocalFlags()
	if jobs := flags.Lookup("jobs"); jobs != nil {
		jobs.DefValue = "one for each processor" // and not how many this machine has
	}
	return flags.FlagUsagesWrapped(110)
}

// schemaNode is what the page needs of the JSON schema.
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

// parts are the mappings of a file, by the name of their definition.
var parts = []struct{ def, title string }{
	{"Cluster", "cluster"}, {"Index", "cluster.indices.NAME"}, {"Group", "groups.NAME"}, {"Rule", "rules.NAME"}, {"Load", "load.NAME"},
	{"Retry", "load.NAME.retry"}, {"ServiceTime", "takes, of an index, a load or a search"}, {"Expectation", "expect, item by item"}, {"Explore", "explore"},
}

func writeLanguage(w io.Writer, schema schemaNode) {
	fmt.Fprintf(w, "## Scenario files\n\nIn short, as `wlmsim help scenario` prints it:\n\n```text\n%s```\n\n### Keys of a file\n\n", scenario.Language())
	writeKeys(w, schema, schema)
	for _, part := range parts {
		def := schema.Defs[part.def]
		if def.Properties == nil { // it has a short form, too
			def = def.AnyOf[len(def.AnyOf)-1]
		}
		fmt.Fprintf(w, "### %s\n\n", part.title)
		writeKeys(w, schema, def)
	}
	shared := map[string]schemaNode{}
	for _, key := range []string{"Step.at", "Step.after", "Step.every", "Step.times", "Action.expect", "Named.via", "Request.id", "Lasting.for"} {
		shared[key[strings.Index(key, ".")+1:]] = schemaNode{Ref: "#/$defs/" + key}
	}
	fmt.Fprint(w, "### steps, item by item\n\nA step has `at`, `after` or both. Requests and faults can have an `id`, requests `via`, and faults that last `for`.\n\n")
	writeKeys(w, schema, schemaNode{Properties: shared})
	var rest []scenario.Item
	for _, item := range scenario.Catalog() {
		i := slices.IndexFunc(schema.Defs["Action"].AnyOf, func(n schemaNode) bool { return slices.Contains(n.Required, item.Name) })
		if i < 0 {
			rest = append(rest, item)
			continue
		}
		fmt.Fprintf(w, "### %s: %s\n\n%s.\n\n```yaml\n%s\n```\n\n", item.Kind, item.Name, sentence(item.Means), strings.TrimSpace(item.Example))
		own := schema.Defs["Action"].AnyOf[i]
		maps.DeleteFunc(own.Properties, func(key string, _ schemaNode) bool { return key == item.Name || shared[key].Ref != "" })
		writeKeys(w, schema, own)
	}
	var kind scenario.Kind
	for _, item := range rest {
		if item.Kind != kind {
			if kind != "" {
				fmt.Fprintln(w)
			}
			kind = item.Kind
			fmt.Fprintf(w, "### %ss\n\n| name | meaning |\n|---|---|\n", sentence(string(kind)))
		}
		fmt.Fprintf(w, "| `%s` | %s |\n", item.Name, item.Means)
	}
}

func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// writeKeys writes a table of the keys of a mapping.
func writeKeys(w io.Writer, schema, of schemaNode) {
	if len(of.Properties) == 0 {
		return
	}
	fmt.Fprint(w, "| key | value | meaning |\n|---|---|---|\n")
	for _, key := range slices.Sorted(maps.Keys(of.Properties)) {
		n := of.Properties[key]
		about := n.Description
		for n.Ref != "" {
			n = schema.Defs[strings.TrimPrefix(n.Ref, "#/$defs/")]
			if about == "" {
				about = n.Description
			}
		}
		if slices.Contains(of.Required, key) {
			about += " Required."
		}
		fmt.Fprintf(w, "| `%s` | %s | %s |\n", key, allowed(n), strings.ReplaceAll(about, "|", `\|`))
	}
	fmt.Fprintln(w)
}

// allowed says which values a key can have, if that is short.
func allowed(n schemaNode) string {
	switch {
	case len(n.Enum) > 12:
		return "a name"
	case len(n.Enum) > 0:
		var all []string
		for _, v := range n.Enum {
			all = append(all, fmt.Sprintf("`%v`", v))
		}
		return strings.Join(all, ", ")
	case n.Minimum != nil && n.Maximum != nil:
		return fmt.Sprintf("%.0f to %.0f", *n.Minimum, *n.Maximum)
	case n.Minimum != nil:
		return fmt.Sprintf("%.0f or more", *n.Minimum)
	case len(n.AnyOf) > 0 && n.AnyOf[0].Description != "":
		short, _, _ := strings.Cut(n.AnyOf[0].Description, ", like")
		return short
	case len(n.AnyOf) > 0 && n.AnyOf[0].Minimum != nil:
		return allowed(n.AnyOf[0]) + ", or " + allowed(n.AnyOf[1])
	case n.Type == "array":
		return "a list"
	case n.Type == "object":
		return "a mapping"
	case n.Type == "boolean":
		return "`true`, `false`"
	}
	return ""
}
