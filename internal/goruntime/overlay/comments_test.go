package overlay_test

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/overlay"
)

// withoutComments blanks the comments of a Go file, except for directives.
func withoutComments(t *testing.T, source []byte) []byte {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.ParseComments|parser.SkipObjectResolution)
	require.NoError(t, err)
	for _, group := range file.Comments {
		for _, comment := range group.List {
			if !strings.HasPrefix(comment.Text, "//go:") {
				copy(source[comment.Pos()-file.FileStart:], strings.Repeat(" ", len(comment.Text)))
			}
		}
	}
	return source
}

// A patch release of Go may reword any comment.
func TestNoEditDependsOnAComment(t *testing.T) {
	root, bare := goroot(t), t.TempDir()
	path, err := overlay.WriteForTests(root, t.TempDir())
	require.NoError(t, err)
	for original := range readReplacements(t, path) {
		source, err := os.ReadFile(original)
		if os.IsNotExist(err) { // an added file
			continue
		}
		require.NoError(t, err)
		if filepath.Ext(original) == ".go" {
			source = withoutComments(t, source)
		}
		name := filepath.Join(bare, strings.TrimPrefix(original, root))
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, source, 0o600))
	}

	path, err = overlay.WriteForTests(bare, t.TempDir())
	require.NoError(t, err)
	for _, edited := range readReplacements(t, path) {
		if filepath.Ext(edited) == ".go" {
			_, err := parser.ParseFile(token.NewFileSet(), edited, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
		}
	}
}
