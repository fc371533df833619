package ciformat

import (
	"os"
	"path/filepath"
)

// File returns the escaped property "file" of an annotation. GitHub shows an annotation in a pull request only if
// that property is the file's path from the root of its repository, without a leading "./".
//
// The root is the nearest directory with a .git, and not GITHUB_WORKSPACE, since a workflow may check the repository
// out below its workspace. A file that is outside any repository or does not exist keeps its path. A merged result
// may name such a file, whose path was relative to a directory on another machine.
func File(path string) string {
	if fromRoot, ok := pathInRepository(path); ok {
		path = fromRoot
	}
	if path != "" {
		path = filepath.ToSlash(filepath.Clean(path))
	}
	return Property(path)
}

func pathInRepository(path string) (fromRoot string, ok bool) {
	// Git knows a file by its real path, and not by one that leads through a symbolic link. The links of a relative
	// path are resolved first, since it may lead out of a linked working directory with "..".
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil || path == "" {
		return "", false
	}
	if !filepath.IsAbs(resolved) {
		working, err := os.Getwd()
		if err != nil {
			return "", false
		}
		if working, err = filepath.EvalSymlinks(working); err != nil {
			return "", false
		}
		resolved = filepath.Join(working, resolved)
	}

	for dir := resolved; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
			fromRoot, err = filepath.Rel(dir, resolved)
			return fromRoot, err == nil
		}
	}
	return "", false
}
