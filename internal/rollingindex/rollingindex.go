package rollingindex

import (
	"cmp"
	"regexp"
	"strings"
)

var (
	backingIndex = regexp.MustCompile(`^\.ds-(.+)-\d{6}$`)
	serialSuffix = regexp.MustCompile(`([-_.][0-9][-_.0-9]*)?(\*.*)?$`)
)

// DataStream returns the data stream of a backing index, or "".
func DataStream(index string) string {
	if parts := backingIndex.FindStringSubmatch(index); parts != nil {
		return parts[1]
	}
	return ""
}

// Name returns the base name of an index or pattern, without its date, sequence number or wildcard. It
// returns logs for both logs-2026.03.17 and logs-*.
func Name(index string) string {
	if index == "_all" {
		return ""
	}
	return strings.TrimRight(serialSuffix.ReplaceAllString(cmp.Or(DataStream(index), index), ""), "-_.")
}

// Pattern returns the pattern that an operator would write for an index and the rest of its series. It returns
// logs-* for logs-2026.03.17. A name without a date, sequence number or wildcard is returned unchanged, and so is
// the name of a data stream's backing index.
func Pattern(index string) string {
	series := Name(index)
	suffix, ok := strings.CutPrefix(index, series)
	if !ok || suffix == "" {
		return index
	}
	return series + strings.TrimSuffix(suffix[:1], "*") + "*"
}
