package securedir_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/securedir"
)

// play runs steps such as "a starts, a fails". Each start writes its name into its files. One that succeeds also stops.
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
		case "is killed":
			require.NoError(t, starts[name].Kill())
		case "runs":
			require.NoError(t, starts[name].WritePassword(securedir.Password, []byte(name)))
			require.NoError(t, starts[name].Commit())
		case "is refused":
			_, err := securedir.Open(dir)
			require.ErrorIs(t, err, securedir.ErrInUse)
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

func TestOnlyOneClusterUsesTheDirectory(t *testing.T) {
	const stopped = "a starts, a succeeds, "
	rows := []struct{ steps, want string }{
		{"b starts, c is refused, b fails", ""},
		{"a starts, a runs, b is refused, c is refused, a succeeds", "aaa"},
		{"a starts, a runs, a is killed, b starts, b succeeds", "bbb"},
		{stopped + "b starts, b fails", "aaa"},
		{stopped + "b starts, c is refused, b fails", "aaa"},
		{stopped + "b starts, c is refused, b succeeds", "bbb"},
		{stopped + "b starts, b is killed, c starts, c succeeds", "ccc"},
	}
	for _, row := range rows {
		t.Run(row.steps, func(t *testing.T) {
			dir := t.TempDir()
			play(t, dir, row.steps)
			require.Equal(t, row.want, contents(t, dir))
		})
	}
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

// The owner, the ACL and the mounts belong to the inode, as a hard link does.
func TestKeyKeepsItsInodeAndMode(t *testing.T) {
	for _, link := range []func(string, string) error{os.Link, os.Symlink} {
		dir, elsewhere := t.TempDir(), t.TempDir()
		play(t, dir, "a starts, a succeeds")
		inside, key := filepath.Join(dir, securedir.Key), filepath.Join(elsewhere, "key")
		require.NoError(t, os.Rename(inside, key))
		require.NoError(t, link(key, inside))
		require.NoError(t, os.Chmod(key, 0o640))
		restrict(t, elsewhere, 0o500)

		play(t, dir, "longer starts, longer fails")
		require.Equal(t, "a", contents(t, elsewhere))

		play(t, dir, "killed starts, killed is killed")
		backups, err := filepath.Glob(filepath.Join(dir, ".node.key*"))
		require.NoError(t, err)
		require.Len(t, backups, 1)
		require.EqualValues(t, 0o600, modeOf(t, backups[0]))

		play(t, dir, "d starts, d succeeds")
		require.Equal(t, "d", contents(t, elsewhere))
		require.EqualValues(t, 0o640, modeOf(t, inside))
	}
}

func modeOf(t *testing.T, path string) fs.FileMode {
	info, err := os.Stat(path)
	require.NoError(t, err)
	return info.Mode()
}

// restrict sets a mode that would keep the test's directory from being removed. It does not bind root.
func restrict(t *testing.T, path string, mode fs.FileMode) {
	require.NoError(t, os.Chmod(path, mode))
	t.Cleanup(func() { require.NoError(t, os.Chmod(path, 0o700)) })
}

func TestFailedStartLeavesADanglingLinkDangling(t *testing.T) {
	dir, elsewhere := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, securedir.Users), nil, 0o600))
	require.NoError(t, os.Symlink(filepath.Join(elsewhere, "key"), filepath.Join(dir, securedir.Key)))
	play(t, dir, "a starts, a fails")
	require.Empty(t, contents(t, elsewhere))
	play(t, dir, "b starts, b succeeds")
	require.Equal(t, "b", contents(t, elsewhere))
}

func TestBackupThatCannotBeWrittenBackIsRenamed(t *testing.T) {
	dir := t.TempDir()
	play(t, dir, "a starts, a succeeds")
	d, err := securedir.Open(dir)
	require.NoError(t, err)
	require.NoError(t, d.Replace([]byte("b"), func() error { return os.Remove(filepath.Join(dir, securedir.Key)) }))
	require.NoError(t, d.Close())
	require.FileExists(t, filepath.Join(dir, securedir.Key))
	require.Equal(t, "aaa", contents(t, dir))
}

func TestUnlistableDirectoryKeepsNoBackup(t *testing.T) {
	dir := t.TempDir()
	restrict(t, dir, 0o300)
	play(t, dir, "a starts, a succeeds, b starts, b succeeds, c starts, c fails")
	require.NoError(t, os.Chmod(dir, 0o700))
	require.Equal(t, "bbb", contents(t, dir))
}

func TestReadOnlyKeyIsNotReplaced(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root can write any file")
	}
	dir := t.TempDir()
	play(t, dir, "a starts, a succeeds")
	restrict(t, filepath.Join(dir, securedir.Key), 0o400)
	_, err := securedir.Open(dir)
	require.ErrorIs(t, err, fs.ErrPermission)
	require.Equal(t, "aaa", contents(t, dir))
}
