package cli

import (
	"errors"
	"fmt"

	"github.com/wlmsim/wlmsim/sim/internal/ciformat"
)

// invalidFilesError stops a command before it has any result. It keeps the files that are to blame, so that
// [campaignFlags.reportInvalid] can show them to a CI service.
type invalidFilesError struct {
	error
	files []ciformat.InvalidFile
}

// countInvalid returns a usage error that only counts the files, for errors that have been printed already.
func countInvalid(what string, files []ciformat.InvalidFile, total int) error {
	return usageError{invalidFilesError{fmt.Errorf("%s: %d of %d", what, len(files), total), files}}
}

// joinInvalid returns a usage error with the error of each file, or nil if there are no files.
func joinInvalid(files []ciformat.InvalidFile) error {
	if len(files) == 0 {
		return nil
	}
	var errs []error
	for _, f := range files {
		errs = append(errs, f.Err)
	}
	return usageError{invalidFilesError{errors.Join(errs...), files}}
}

// reportInvalid writes the files of an [invalidFilesError] in place of the report, if its format is for a CI service.
// It returns err, together with any error from writing.
func (w *campaignFlags) reportInvalid(err error) error {
	if invalid, ok := errors.AsType[invalidFilesError](err); ok {
		return errors.Join(err, ciformat.WriteInvalid(w.Stdout, w.Format, invalid.files))
	}
	return err
}
