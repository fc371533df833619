package helptext_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/helptext"
)

func TestLayoutAtThirtyColumns(t *testing.T) {
	for _, row := range []struct {
		name       string
		layout     func(string, int) string
		text, want string
	}{
		{"paragraphs are filled", helptext.Paragraphs,
			"One\ntwo three four five six seven eight.\n\nNine.", "One two three four five six\nseven eight.\n\nNine.\n"},
		{"an indented paragraph is a command", helptext.Paragraphs,
			"Run:\n\n\tgo test -overlay overlay.json ./...", "Run:\n\n  go test \\\n    -overlay overlay.json \\\n    ./...\n"},
		{"quotes stay whole", helptext.Commands,
			"  size a --goal 'web.throttled < 2% except eve'", "  size a --goal \\\n    'web.throttled < 2% except eve'\n"},
		{"a command that fits is joined", helptext.Commands, "  run a \\\n    --twice", "  run a --twice\n"},
		{"a comment that fits stays", helptext.Commands, "  up   # three nodes", "  up   # three nodes\n"},
		{"a long comment goes above", helptext.Commands,
			"  up   # three nodes on the ports from 9200", "  # three nodes on the ports\n  # from 9200\n  up\n"},
		{"prose hangs below its label", helptext.Sheet,
			"Times     250ms, 1m30s, or a random range", "Times     250ms, 1m30s, or a\n          random range\n"},
		{"a comment after one space goes above", helptext.Sheet,
			"  {at: 1s, crash: d2} # d2 stays down", "  # d2 stays down\n  {at: 1s, crash: d2}\n"},
		{"YAML breaks after a comma", helptext.Sheet,
			"  - {at: 1s, crash: d2, for: 500ms}", "  - {at: 1s, crash: d2,\n      for: 500ms}\n"},
	} {
		t.Run(row.name, func(t *testing.T) { require.Equal(t, row.want, row.layout(row.text, 30)) })
	}
}

func TestDefinitionsStackWhenNarrow(t *testing.T) {
	list := []helptext.Definition{{Term: "  --out string", Text: "the directory for the report and for each result"}, {Term: "  -v", Text: "more"}}
	require.Equal(t, "  --out string  the directory for the report and for\n                each result\n  -v            more\n",
		helptext.Definitions(list, 52))
	require.Equal(t, "  --out string\n          the directory for the report and for each\n          result\n  -v\n          more\n",
		helptext.Definitions(list, 51))
}
