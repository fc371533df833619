package cli

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/wlmsim/wlmsim/sim/internal/report/ciformat"
)

// invalidFilesError means that a command stopped before it had any result, because some of its files are invalid.
// It lists those files, so that [errorReporter] can show them to a CI service.
type invalidFilesError struct {
	error
	files []ciformat.InvalidFile
}

// countInvalid returns a usage error whose message only counts the invalid files, as in "invalid scenario files: 2
// of 5". Use it if each file's error has already been printed.
func countInvalid(what string, files []ciformat.InvalidFile, total int) error {
	return usageError{invalidFilesError{fmt.Errorf("%s: %d of %d", what, len(files), total), files}}
}

// joinInvalid returns a usage error with the error of each file, or nil if there are no files. A path that occurs
// twice is reported once.
func joinInvalid(files []ciformat.InvalidFile) error {
	if len(files) == 0 {
		return nil
	}
	var errs []error
	var distinct []ciformat.InvalidFile
	seen := map[string]bool{}
	for _, f := range files {
		if clean := filepath.Clean(f.Path); !seen[clean] {
			seen[clean] = true
			distinct = append(distinct, f)
			errs = append(errs, f.Err)
		}
	}
	return usageError{invalidFilesError{errors.Join(errs...), distinct}}
}
