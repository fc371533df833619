package searchlog

import (
	"io"
	"os"
)

// Opener opens a log at its start.
type Opener func() (io.ReadCloser, error)

// FileError is the error for a log that cannot be opened, read to its end or closed, whatever its content.
type FileError struct{ error }

// Unwrap returns the error of the [Opener], or of the file that it has returned.
func (e FileError) Unwrap() error { return e.error }

// finishReading closes a file after a pass over it that has ended with passErr. After a successful pass, it first
// reads any remaining bytes, because the [Opener] may check the file's whole content.
func finishReading(file io.ReadCloser, passErr error) error {
	var err error
	if passErr == nil {
		_, err = io.Copy(io.Discard, file)
	}
	if closeErr := file.Close(); closeErr != nil {
		err = closeErr
	}
	if err != nil {
		return FileError{err}
	}
	return nil
}

// source counts the bytes that are read from a file, before decompression.
type source struct {
	from       io.Reader
	name       string
	read, size int64                 // size is 0 if it is unknown
	progress   func(string, float64) // may be nil
	err        error                 // Setting err aborts the import: all further reads fail with it.
}

func newSource(from io.Reader, progress func(string, float64)) *source {
	s := &source{from: from, progress: progress}
	if file, ok := from.(*os.File); ok {
		if info, err := file.Stat(); err == nil { // Without a size there is no progress report, which is harmless.
			s.name, s.size = file.Name(), info.Size()
		}
	}
	return s
}

func (s *source) fraction() float64 { return float64(s.read) / float64(max(1, s.read, s.size)) }

func (s *source) Read(p []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	n, err := s.from.Read(p)
	s.read += int64(n)
	if s.progress != nil && s.size > 0 {
		s.progress(s.name, s.fraction())
	}
	return n, err
}
