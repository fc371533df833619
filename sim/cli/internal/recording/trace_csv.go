package recording

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/wlmsim/wlmsim/internal/textfile"
	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
)

// fitsRow reports whether a trace can hold the names of a search. It has no escape for the separator of roles.
func fitsRow(s *search) bool {
	r := s.request
	return !strings.Contains(r.roles, ";") && !strings.ContainsFunc(r.user+r.roles+s.index+s.group, unicode.IsControl)
}

func (t *trace) writeCSV(w io.Writer) error {
	rows := csv.NewWriter(w)
	// The two optional columns are only for traces that were imported from polls or logs.
	if err := rows.Write(searchlog.TraceColumns(false, false)); err != nil {
		return err
	}

	// A row cannot have a distribution of its own. Without a measured time, it repeats that of an equal search.
	lastDuration := map[*request]string{}
	for _, s := range t.searches {
		r := s.request
		takes, duration := timeCells(s)
		switch {
		case r.takes.Distribution == "" || takes != "":
		case duration == "":
			duration = lastDuration[r]
		default:
			lastDuration[r] = duration
		}

		roles := strings.ReplaceAll(r.roles, roleSeparator, ";")
		row := []string{timeCell(s.at), r.user, roles, s.index, takes, duration, s.node, s.group}
		for i := range row {
			row[i] = textfile.EscapeCell(row[i])
		}
		if err := rows.Write(row); err != nil {
			return err
		}
	}
	rows.Flush()
	return rows.Error()
}

// timeCells returns the time of each shard and of the whole search. Even a search with a fixed time gets its
// measured duration: one that is 10% shorter than live would leave room for 10% more searches.
func timeCells(s *search) (takes, duration string) {
	fixedTime, fixed := s.fixedTime()
	if fixed {
		takes = timeCell(fixedTime)
	}
	measuredTime, measured := s.measuredTime()

	switch {
	case measured && (s.response.Partial || s.delayed): // A duration goes to one shard, which a fault may or may not hit.
		takes = timeCell(s.perShard(measuredTime))
	case measured:
		duration = timeCell(measuredTime)
	case s.request.slowestShard > 0:
		duration = timeCell(max(fixedTime, s.request.slowestShard))
	}
	return takes, duration
}

func timeCell(t time.Duration) string { return strconv.FormatInt(t.Microseconds(), 10) + "us" }
