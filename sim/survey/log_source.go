package survey

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
)

// logSource is a log that can be read again with fewer respelled fields, even if it is a pipe.
type logSource struct {
	path string
	// short has all bytes of a pipe that fits in memory.
	short *bytes.Reader
	// long is what a longer pipe has yielded. It has no respelled field that could prevent a merge.
	long *searchlog.Log
}

// read returns a log that the caller may change. Later calls must get the names of the first, or a clone.
func (s *logSource) read(o searchlog.Options, names *searchlog.Names, allowed searchlog.Respellings) (*searchlog.Log, error) {
	switch {
	case s.short != nil:
		log, err := searchlog.Read(s.short, o, names, allowed)
		return log, s.wrap(err)
	case s.long != nil:
		log := *s.long
		log.Searches, log.Ignored = slices.Clone(log.Searches), maps.Clone(log.Ignored)
		return &log, nil
	}

	file, err := os.Open(s.path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if at, err := file.Seek(0, io.SeekCurrent); err == nil && at == 0 {
		log, err := searchlog.Read(file, o, names, allowed)
		return log, s.wrap(err)
	}
	if s.short, s.long, err = searchlog.BufferOrRead(file, o, names); err != nil {
		return nil, s.wrap(err)
	}
	return s.read(o, names, allowed)
}

func (s *logSource) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", s.path, err)
}
