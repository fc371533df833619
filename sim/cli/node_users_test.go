package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPathologicalUsersFilesGetShortErrors(t *testing.T) {
	var withoutHashes strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&withoutHashes, "u%d: {}\n", i)
	}
	path := filepath.Join(t.TempDir(), "users.yaml")
	for _, row := range []struct{ text, want string }{
		{strings.Repeat("[", 1000), "32"},
		{`{"a": {}, "a": {}}`, `duplicate key "a"`},
		{strings.Repeat("#", maxUsersBytes+1), "16777216 bytes"},
		{withoutHashes.String(), "900 more users were not checked"},
	} {
		require.NoError(t, os.WriteFile(path, []byte(row.text), 0o600))
		_, err := readUsers(path, t.Output())
		require.ErrorContains(t, err, row.want)
		require.Less(t, len(err.Error()), 20_000)
	}
}

func TestSecondDocumentOfUsersGetsAWarning(t *testing.T) {
	const user = `: {hash: "$2b$04$0YjFbkfv1MCzOD6SEJUOfOmsB5YLq2hGut7hLUKKxUD/WhBJ57pzK"}` + "\n"
	var warnings strings.Builder
	users, err := parseUsers("users.yaml", strings.NewReader("ines"+user+"---\notto"+user), &warnings)
	require.NoError(t, err)
	require.Len(t, users, 1)
	require.Regexp(t, "^warning: --users users.yaml: .* from line 3 on cannot log in", warnings.String())
}

func TestUsersWithAColonInANameAreToldToQuoteIt(t *testing.T) {
	const hash = `hash: "$2b$04$0YjFbkfv1MCzOD6SEJUOfOmsB5YLq2hGut7hLUKKxUD/WhBJ57pzK"`
	for _, row := range []struct{ text, name, user, role string }{
		{"ines: {" + hash + ", roles: [team:search]}", "team:search", "ines", "team:search"},
		{"{svc:api: {" + hash + ", roles: [reader]}}", "svc:api", "svc:api", "reader"},
	} {
		quoted := `"` + row.name + `"`
		_, _, err := decodeUsers(strings.NewReader(row.text))
		require.ErrorContains(t, err, "quote it, as in "+quoted)
		require.NotContains(t, err.Error(), "unmarshal")

		users, _, err := decodeUsers(strings.NewReader(strings.Replace(row.text, row.name, quoted, 1)))
		require.NoError(t, err)
		require.Equal(t, []string{row.role}, users[row.user].Roles)
	}
}
