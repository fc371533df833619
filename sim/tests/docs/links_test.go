package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

var (
	localLink   = regexp.MustCompile(`\]\(([^):\s]+)\)`)
	heading     = regexp.MustCompile(`^#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\pL\d_ -]`)
)

// hasAnchor reports whether GitHub gives a heading of the page this anchor.
func hasAnchor(page []byte, anchor string) bool {
	for line := range strings.Lines(prose(page)) {
		if match := heading.FindStringSubmatch(line); match != nil {
			title := punctuation.ReplaceAllString(strings.ToLower(match[1]), "")
			if strings.ReplaceAll(title, " ", "-") == anchor {
				return true
			}
		}
	}
	return false
}

// prose returns a page without its fenced code blocks.
func prose(page []byte) string {
	var text strings.Builder
	parts := strings.Split(string(page), "```")
	for i, part := range parts {
		if i%2 == 0 || i == len(parts)-1 { // A fence that is never closed hides nothing.
			text.WriteString(part)
		}
	}
	return text.String()
}

func resolves(tree fs.FS, page, link string) bool {
	file, anchor, _ := strings.Cut(link, "#")
	if file != "" {
		page = path.Join(path.Dir(page), file)
	}
	if anchor == "" {
		_, err := fs.Stat(tree, page)
		return err == nil
	}
	text, err := fs.ReadFile(tree, page)
	return err == nil && hasAnchor(text, anchor)
}

func brokenLinks(t *testing.T, tree fs.FS, page string) (broken []string) {
	text, err := fs.ReadFile(tree, page)
	require.NoError(t, err)
	for _, match := range localLink.FindAllStringSubmatch(prose(text), -1) {
		if link := match[1]; !resolves(tree, page, link) {
			broken = append(broken, link)
		}
	}
	return broken
}

func TestLinksResolve(t *testing.T) {
	if testenv.Race() {
		t.Skip("slow")
	}
	tree := os.DirFS("../../..")
	pages := pagesBelow(t, tree, "docs")
	for _, pattern := range []string{"*.md", "*/*.md"} {
		matches, err := fs.Glob(tree, pattern)
		require.NoError(t, err)
		pages = append(pages, matches...)
	}
	slices.Sort(pages)
	for _, page := range slices.Compact(pages) {
		assert.Empty(t, brokenLinks(t, tree, page), page)
	}
}

func TestBrokenLinksAreCaught(t *testing.T) {
	tree := fstest.MapFS{
		"README.md": {Data: []byte("## Races in 3.10\n")},
		"docs/a.md": {Data: []byte("# A\n[1](../README.md#races-in-310) [2](#a) [3](#b) [4](b.md) [5](https://example.org)")},
	}
	require.Equal(t, []string{"#b", "b.md"}, brokenLinks(t, tree, "docs/a.md"))
}
