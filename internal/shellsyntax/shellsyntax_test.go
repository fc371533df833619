package shellsyntax_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/shellsyntax"
)

var spellings = []struct{ word, unix, windows string }{
	{"dir/a.yaml", "dir/a.yaml", "dir/a.yaml"},
	{"", "''", `""`},
	{`dir\a.yaml`, `'dir\a.yaml'`, `"dir\a.yaml"`},
	{"logs.throttled < 2%", "'logs.throttled < 2%'", `"logs.throttled < 2%"`},
	{"a&b|c^d", "'a&b|c^d'", `"a&b|c^d"`},
	{"it's", `'it'\''s'`, `"it's"`},
	{`\'`, `'\'\'''`, `"\'"`},
	{`C:\my results\`, `'C:\my results\'`, `"C:\my results\\"`},
	{"data=1,2", "data=1,2", `"data=1,2"`},
	{"@a.yaml", "@a.yaml", `"@a.yaml"`},
	{"$HOME", "'$HOME'", "'$HOME'"},
	{"`id`", "'`id`'", "'`id`'"},
	{`"a b"`, `'"a b"'`, `'"a b"'`},
	{"two\nlines", "'two\nlines'", "\"two\nlines\""},
}

func TestWordsAreQuotedForEachSystem(t *testing.T) {
	for _, test := range spellings {
		require.Equal(t, test.unix, shellsyntax.Quote("linux", test.word))
		require.Equal(t, test.unix, shellsyntax.Quote("darwin", test.word))
		require.Equal(t, test.windows, shellsyntax.Quote("windows", test.word))
	}
}

func TestSplitReadsTheQuotesOfEachSystem(t *testing.T) {
	for _, test := range spellings {
		require.Equal(t, []string{"run", test.word, test.word, "-v"},
			shellsyntax.Split("run "+test.unix+" "+test.windows+" -v"))
	}
}

// The spellings for Windows must also work in Git Bash.
func TestPOSIXShellReadsTheQuotesOfEachSystem(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	var words []string
	for _, test := range spellings {
		words = append(words, test.word)
	}
	for _, goos := range []string{"linux", "windows"} {
		printed, err := exec.Command("sh", "-c", `printf '%s;' `+shellsyntax.Join(goos, words...)).Output()
		require.NoError(t, err)
		require.Equal(t, strings.Join(words, ";")+";", string(printed), goos)
	}
}

func TestWildcardsAreExpandedOnlyOnWindows(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"p1.csv", "P2.CSV", "p10.csv", "sub/a.yaml", "[old]/b.yaml", "o/c.yaml"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o777))
		require.NoError(t, os.WriteFile(name, nil, 0o666))
	}
	for _, test := range []struct{ args, want string }{
		{"first p*.csv last", "first P2.CSV p1.csv p10.csv last"},
		{"p?.csv", "P2.CSV p1.csv"},
		{`sub\*.yaml`, "sub/a.yaml"},
		{`s*\A.yaml`, "sub/a.yaml"},
		{"[old]/*.yaml", "[old]/b.yaml"},
		{"p[1].csv", "p[1].csv"},
		{`\\?\C:\a.yaml`, `\\?\C:\a.yaml`},
		{"https://localhost:9200/?pretty", "https://localhost:9200/?pretty"},
	} {
		args := strings.Fields(test.args)
		expanded, err := shellsyntax.Expand("windows", args)
		require.NoError(t, err, test.args)
		require.Equal(t, strings.Fields(test.want), expanded)

		expanded, err = shellsyntax.Expand("linux", args)
		require.NoError(t, err, test.args)
		require.Equal(t, args, expanded)
	}
	_, err := shellsyntax.Expand("windows", []string{"shard-*.json", "p*.csv", "q?.csv"})
	require.EqualError(t, err, "no file matches shard-*.json\nno file matches q?.csv")
}
