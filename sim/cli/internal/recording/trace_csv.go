package recording

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/internal/textfile"
)

// fitsRow reports whether a row of a trace can hold a search's user, roles, index and group. They must have no
// control characters. A role must also have no ";", which separates roles and cannot be escaped.
func fitsRow(s *search) bool {
	r := s.request
	return !strings.Contains(r.roles, ";") && !strings.ContainsFunc(r.user+r.roles+s.index+s.group, unicode.IsControl)
}

func (t *trace) writeCSV(w io.Writer) error {
	rows := csv.NewWriter(w)
	// Omit the optional last column, which only traces from wlmsim import need.
	if err := rows.Write(searchlog.TraceColumns(false, false)); err != nil {
		return err
	}

	// A request can ask for random service times, but a row cannot hold a distribution. If such a search has no
	// measured duration, as after a 429, its row gets the duration of the last search with an equal request.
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

// timeCells returns the cells "takes" and "duration" of a search's row: the service time of each shard, and the
// time of the whole search. Either may be empty. Even a search with a fixed service time gets its measured
// duration, because replayed searches that are 10% shorter than the live ones would let 10% more searches through
// the limit.
func timeCells(s *search) (takes, duration string) {
	fixedTime, fixed := s.fixedTime()
	if fixed {
		takes = timeCell(fixedTime)
	}
	measuredTime, measured := s.measuredTime()

	switch {
	case measured && (s.response.Partial || s.delayed):
		// A fault may have affected this search, so write its measured time as "takes", the service time of every
		// shard. The cell "duration" would make only one shard slow, and in the replay the fault may or may not hit
		// that shard.
		takes = timeCell(s.perShard(measuredTime))
	case measured:
		duration = timeCell(measuredTime)
	case s.request.slowestShard > 0:
		duration = timeCell(max(fixedTime, s.request.slowestShard))
	}
	return takes, duration
}

func timeCell(t time.Duration) string { return strconv.FormatInt(t.Microseconds(), 10) + "us" }
