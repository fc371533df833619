package safeyaml_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/safeyaml"
)

const maxMarks = 50_000

type users map[string]struct {
	Hash  string
	Roles []string
}

var ordinary = []string{
	"", "# nobody\n",
	"%YAML 1.2\n---\na: {hash: !!str 1}\n...\n",
	"a:\n  hash: &h x\n  roles: &r\n  - r\n  - 7\n5: {hash: *h, roles: *r}\n",
	"a: &a\n  hash: x\nb:\n  <<: *a\n  roles: [r]\nc: *a\n",
}

func TestUnmarshalAgreesWithTheLibrary(t *testing.T) {
	for _, text := range ordinary {
		var want, got users
		require.NoError(t, yaml.UnmarshalWithOptions([]byte(text), &want, yaml.Strict()), text)
		_, err := safeyaml.Unmarshal([]byte(text), maxMarks, &got)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestKeysOfDifferentMappingsAreNotDuplicates(t *testing.T) {
	text := strings.Repeat("- a:\n    a: {a: [a: 1, a: 2]}\n  b:\n  - a: 1\n", 1002)
	_, err := safeyaml.Unmarshal([]byte(text), maxMarks, new(any))
	require.NoError(t, err)
}

func TestPathologicalYAMLIsInvalid(t *testing.T) {
	laughs := "a0: &a0 {hash: x}\n"
	for i := range 70 {
		laughs += fmt.Sprintf("a%d: &a%[1]d {<<: [*a%d, *a%[2]d]}\n", i+1, i)
	}
	for _, row := range []struct{ text, want string }{
		{laughs, "aliases expand to over 50000"},
		{"[&a " + strings.Repeat("x", 10_000) + strings.Repeat(", *a", 400) + "]", "3200000 bytes"},
		{"a:\u00a0b\nc:\n  hash: x\n", "line 1 has a no-break space"},
		{"a: &a {<<: *a}", "must come after"},
		{"a: &a {}\nb: &b {<<: *a}\nc: &a {<<: *b}", "duplicate anchor &a"},
		{"a: {}\na: {}", `line 2, column 1: duplicate key "a"`},
		{"a: {hash: x, hash: y}", `duplicate key "hash"`},
		{"a: {hsah: x}", `unknown field "hsah"`},
		{strings.Repeat("a:\n- b: 1\n", 1002), `line 3, column 1: duplicate key "a", and at least 1000 more`},
		{"{" + strings.Repeat("a: 1, ", 1002) + "}", "at least 1000 more"},
		{strings.Repeat("[", 33), "nested deeper"},
		{strings.Repeat("- ", 33), "nested deeper"},
		{"a: " + strings.Repeat("!a ", 1001) + "x", "anchors, tags"},
		{strings.Repeat("a\n---\n", 101), "document markers"},
		{strings.Repeat(",", maxMarks+1), "the maximum is 50000"},
	} {
		_, err := safeyaml.Unmarshal([]byte(row.text), maxMarks, new(users))
		require.ErrorContains(t, err, row.want)
	}
}

func FuzzUnmarshal(f *testing.F) {
	for _, text := range ordinary {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := safeyaml.Unmarshal(text, maxMarks, new(users)); err != nil {
			require.IsType(t, &safeyaml.Error{}, err)
		}
	})
}

func TestSecondDocumentIsReported(t *testing.T) {
	for _, row := range []struct {
		text string
		line int
	}{
		{"# users\n---\na: 1\n...\n# end\n", 0},
		{"%YAML 1.2\n---\na: 1\n---\n# none\n", 0},
		{"a: |\n  ---\n  b\n", 0},
		{"---\na: 1\n---\nb: 1\nc: 1\n", 4},
		{"a: 1\n...\nb: 1\n", 3},
		{"a: 1\n---\n---\nb: 1\n", 4},
		{"a: 1\n---\n# none\n---\nb: 1\n", 5},
		{"{a: 1}\n--- {b: 1}\n", 2},
	} {
		var got map[string]any
		line, err := safeyaml.Unmarshal([]byte(row.text), maxMarks, &got)
		require.NoError(t, err, row.text)
		require.Len(t, got, 1, row.text)
		require.Equal(t, row.line, line, row.text)
	}
}
