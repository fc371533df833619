package campaign

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Mark is a file in a run's folder by which a later command says something about the result there. It holds the digest
// of that result, so that it does not apply to a newer one that a user copies over it, as when collecting the output
// of shards. [KeepResult] removes all marks.
type Mark string

const (
	// Outdated says that a later command has superseded the result.
	Outdated Mark = ".wlmsim-outdated"
	// Gone says that a later command has found the result's scenario deleted. That alone does not outdate the result,
	// since a script may generate a file for one run, and delete it afterwards.
	Gone Mark = ".wlmsim-gone"
)

// Folders returns the runs' folders that hold a result, in a directory of --out. If --set lists several values, the
// runs of each combination are one level deeper, in a directory that is named after its assignments. Those are
// returned in compared.
func Folders(out string) (plain, compared []string, err error) {
	escaped := strings.ReplaceAll(out, "[", "[[]") // Glob must not read a name such as out[1] as a pattern.
	find := func(pattern string) ([]string, error) {
		paths, err := filepath.Glob(filepath.Join(escaped, pattern, ResultFile))
		for i := range paths {
			paths[i] = filepath.Dir(paths[i])
		}
		return paths, err
	}
	if plain, err = find("*"); err != nil {
		return nil, nil, err
	}
	compared, err = find(filepath.Join("*=*", "*"))
	return plain, compared, err
}

// PutOn marks the result in a run's folder, if there is one. The files stay, since they may hold the last copy of a
// scenario.
func (m Mark) PutOn(folder string) error {
	digest, err := resultDigest(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, string(m)), []byte(digest), 0o666)
}

// IsOn reports whether the result that is now in a run's folder has the mark.
func (m Mark) IsOn(folder string) bool {
	marked, err := os.ReadFile(filepath.Join(folder, string(m)))
	if err != nil {
		return false
	}
	digest, err := resultDigest(folder)
	return err == nil && digest == string(marked)
}

// resultDigest ignores the kind of line ends, which Git may change in a checkout.
func resultDigest(folder string) (string, error) {
	path := filepath.Join(folder, ResultFile)
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return "", fs.ErrNotExist // This is no result, and reading a named pipe would block.
	}
	text, err := os.ReadFile(path)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.ReplaceAll(string(text), "\r\n", "\n")))), err
}

func (m Mark) remove(folder string) error {
	if err := os.Remove(filepath.Join(folder, string(m))); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
