package cli

import (
	"strings"

	"github.com/wlmsim/wlmsim/internal/textfile"
)

// sourceLines holds the lines of files, by path, so that a report that quotes thousands of lines
// reads each file once.
type sourceLines struct {
	read  func(path string) ([]byte, error)
	lines map[string][]string
}

func newSourceLines(read func(path string) ([]byte, error)) sourceLines {
	return sourceLines{read, map[string][]string{}}
}

// line returns the text of a line of a file, counting from 1, so that a report can quote it. It
// returns "" if the line cannot be read.
func (s sourceLines) line(path string, line int) string {
	if _, read := s.lines[path]; !read {
		s.lines[path] = s.quotableLines(path)
	}
	if line < 1 || line > len(s.lines[path]) {
		return ""
	}
	return s.lines[path][line-1]
}

// maxQuotedBytes is the length above which a quoted line is shortened. A file can be one long line,
// which would otherwise be repeated for every failed check.
const maxQuotedBytes = 1000

// quotableLines returns the lines of a file, or nil if it cannot be read.
func (s sourceLines) quotableLines(path string) []string {
	text, err := s.read(path)
	if err != nil {
		return nil
	}
	lines := strings.Split(string(textfile.Decode(text)), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSuffix(line, "\r")
		if len(line) > maxQuotedBytes {
			lines[i] = harmless(lines[i])
		}
	}
	return lines
}
