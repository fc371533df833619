package securedir_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/securedir"
)

// play runs steps such as "a starts, a fails". Each start writes its name into its files. One that neither fails nor
// succeeds is still under way, or was killed.
func play(t *testing.T, dir, steps string) {
	starts := map[string]*securedir.Dir{}
	for step := range strings.SplitSeq(steps, ", ") {
		name, action, _ := strings.Cut(step, " ")
		switch action {
		case "starts":
			d, err := securedir.Open(dir)
			require.NoError(t, err)
			require.NoError(t, d.Replace([]byte(name), func() error {
				return os.WriteFile(filepath.Join(dir, securedir.Key), []byte(name), 0o600)
			}))
			require.NoFileExists(t, filepath.Join(dir, securedir.Password))
			starts[name] = d
		case "succeeds":
			require.NoError(t, starts[name].WritePassword(securedir.Password, []byte(name)))
			require.NoError(t, starts[name].Commit())
			require.NoError(t, starts[name].Close())
		case "fails":
			require.NoError(t, starts[name].Close())
		default:
			t.Fatalf("unknown step %q", step)
		}
	}
}

// contents joins the contents of all files, including hidden ones.
func contents(t *testing.T, dir string) (all string) {
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	for _, entry := range entries {
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		require.NoError(t, err)
		all += string(text)
	}
	return all
}

func TestOverlappingStartsLeaveOnlyTheFilesOfTheOneThatSucceeded(t *testing.T) {
	const running = "a starts, a succeeds, "
	rows := []struct{ steps, want string }{
		{"b starts, c starts, b fails, c fails", ""},
		{running + "b starts, b fails", "aaa"},
		{running + "b starts, c starts, c succeeds", "ccc"},
		{running + "b starts, c starts, c succeeds, b fails", "ccc"},
		{running + "b starts, c starts, b fails, c succeeds", "ccc"},
		{running + "b starts, c starts, b fails, c fails", "aaa"},
		{running + "b starts, c starts, c fails, b fails", "aaa"},
		{running + "b starts, c starts, c fails, b succeeds", "bbb"},
		{running + "b starts, c starts, b succeeds, c fails", "bbb"},
		{running + "b starts, c starts, d starts, c fails, b fails, d fails", "aaa"},
	}
	for _, row := range rows {
		t.Run(row.steps, func(t *testing.T) {
			dir := t.TempDir()
			play(t, dir, row.steps)
			require.Equal(t, row.want, contents(t, dir))
		})
	}
}

func TestStartThatIsKilledAfterItsFirstRenameDoesNotBlockTheNext(t *testing.T) {
	dir := t.TempDir()
	play(t, dir, "a starts, a succeeds")
	require.NoError(t, os.Rename(filepath.Join(dir, securedir.Users), filepath.Join(dir, ".wlmsim-users.json.wlmsim-old-B")))
	play(t, dir, "c starts, c succeeds")
	require.Equal(t, "ccc", contents(t, dir))
}

func TestDataDirectoryOfAFailedFirstStartDoesNotBlockTheNext(t *testing.T) {
	dir := t.TempDir()
	d, err := securedir.Open(dir)
	require.NoError(t, err)
	require.NoError(t, d.Replace([]byte("a"), func() error { return nil }))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "data"), 0o700))
	require.NoError(t, d.Close())
	play(t, dir, "b starts, b succeeds")
}

func TestLinkedKeyKeepsItsPlaceAndMode(t *testing.T) {
	dir, elsewhere := t.TempDir(), t.TempDir()
	play(t, dir, "a starts, a succeeds")
	link, key := filepath.Join(dir, securedir.Key), filepath.Join(elsewhere, "key")
	require.NoError(t, os.Rename(link, key))
	require.NoError(t, os.Symlink(key, link))
	require.NoError(t, os.Chmod(key, 0o640))

	play(t, dir, "b starts, b fails, c starts")
	require.Equal(t, "ac", contents(t, elsewhere), "the backup and the new key")
	entries, err := os.ReadDir(elsewhere)
	require.NoError(t, err)
	for _, entry := range entries {
		info, err := entry.Info()
		require.NoError(t, err)
		require.EqualValues(t, 0o640, info.Mode(), entry.Name())
	}

	play(t, dir, "d starts, d succeeds")
	require.Equal(t, "d", contents(t, elsewhere))
}
