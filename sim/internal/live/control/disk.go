package control

import (
	"errors"
	"fmt"
	"syscall"
)

// rootCauseOf returns the text for [Report.DiskError]. It prefers the system's own words, such as "no space left on
// device", because the rest differs from one attempt to the next.
func rootCauseOf(err error) string {
	if err == nil {
		return ""
	}
	if cause, ok := errors.AsType[syscall.Errno](err); ok {
		return cause.Error()
	}
	return err.Error()
}

// DescribeDisks has one sentence for each node that cannot write to its disk.
func (s *Status) DescribeDisks() (sentences []string) {
	for _, n := range s.Nodes {
		if n.Report != nil && n.DiskError != "" {
			sentences = append(sentences, fmt.Sprintf(
				"%s cannot write to its disk (%s), so it stores no update; it recovers once --data-dir has room and is writable",
				n.Name, n.DiskError))
		}
	}
	return sentences
}
