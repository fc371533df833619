package cli

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

var update = flag.Bool("update", false, "regenerate docs/reference.md")

const (
	referencePage     = "../../docs/reference.md"
	referenceTemplate = "testdata/reference.tmpl"
	writeReference    = "go test ./sim/cli -run Reference -update"
)

// The code supplies the names, types and bounds, and the template the prose. A route, field or
// mapping that only one of them has fails the test.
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
	keys, routes, fields := newKeyTables(t), newRouteTables(t), newFieldTables(t)
	source, err := template.New("reference.tmpl").Funcs(template.FuncMap{
		"commands": commandSections, "language": scenario.Language, "controlCommands": control.Commands,
		"keys": keys.mapping, "stepKeys": keys.stepKeys, "actions": keys.actions, "catalog": catalogTable, "engines": engineTable,
		"routes": routes.table, "fields": fields.table,
	}).ParseFiles(referenceTemplate)
	require.NoError(t, err)
	var page strings.Builder
	require.NoError(t, source.Execute(&page, writeReference))
	require.Empty(t, slices.Concat(keys.undocumented(), routes.undocumented(), fields.undocumented()), "describe these in %s", referenceTemplate)
	text := regexp.MustCompile(`\n{3,}`).ReplaceAllString(page.String(), "\n\n")
	return strings.Replace(strings.TrimSpace(text), "CONTENTS", tableOfContents(text), 1) + "\n"
}

// tableOfContents has a line for each section, with links to its subsections.
func tableOfContents(page string) string {
	var contents strings.Builder
	separator := ""
	punctuation := regexp.MustCompile(`[^\w -]`)
	for _, heading := range regexp.MustCompile(`(?m)^(###?) (.*)$`).FindAllStringSubmatch(page, -1) {
		anchor := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading[2]), ""), " ", "-")
		link := fmt.Sprintf("[%s](#%s)", strings.TrimPrefix(heading[2], "wlmsim "), anchor)
		if heading[1] == "##" {
			contents.WriteString("\n- **" + link + "**")
			separator = ": "
			continue
		}
		contents.WriteString(separator + link)
		separator = ", "
	}
	return strings.TrimSpace(contents.String())
}

func commandSections() string {
	var w strings.Builder
	root := newRoot(streams{in: strings.NewReader(""), out: io.Discard, err: io.Discard}, version(""))
	fmt.Fprintf(&w, "```text\n%s\n\nExamples:\n%s\n```\n\n", root.Long, root.Example)
	for _, c := range root.Commands() {
		if !c.IsAvailableCommand() || c.Name() == "scenario" || c.Name() == "completion" {
			continue
		}
		fmt.Fprintf(&w, "### wlmsim %s\n\n```text\n%s\n\n%s\n", c.Name(), c.UseLine(), strings.TrimSpace(cmp.Or(c.Long, c.Short+".")))
		if c.Example != "" {
			fmt.Fprintf(&w, "\nExamples:\n%s\n", strings.TrimRight(c.Example, "\n"))
		}
		if flags := flagsOf(c); flags != "" {
			fmt.Fprintf(&w, "\nFlags:\n%s", flags)
		}
		for _, verb := range c.Commands() {
			fmt.Fprintf(&w, "\n%s\n%s\n%s", verb.UseLine(), verb.Long, flagsOf(verb))
		}
		w.WriteString("```\n\n")
	}
	return w.String()
}

func flagsOf(c *cobra.Command) string {
	flags := c.LocalFlags()
	if jobs := flags.Lookup("jobs"); jobs != nil {
		jobs.DefValue = "one per CPU" // and not how many this machine has
	}
	return flags.FlagUsagesWrapped(110)
}

func markdownHeader(titles ...string) string {
	return markdownRow(titles...) + strings.Repeat("|---", len(titles)) + "|\n"
}

func markdownRow(cells ...string) string {
	row := "|"
	for _, cell := range cells {
		row += " " + strings.ReplaceAll(cell, "|", `\|`) + " |"
	}
	return row + "\n"
}

func codeList(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "`" + strings.Join(names, "`, `") + "`"
}

// describedNames is a line of the template such as "a b: text".
type describedNames struct {
	names []string
	text  string
}

// parseDescriptions turns ~ into a backquote, which a raw string cannot contain.
func parseDescriptions(lines string) (all []describedNames) {
	for line := range strings.SplitSeq(strings.TrimSpace(lines), "\n") {
		names, text, _ := strings.Cut(line, ": ")
		all = append(all, describedNames{strings.Fields(names), strings.ReplaceAll(text, "~", "`")})
	}
	return all
}
