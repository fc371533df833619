package report

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/columns"
	"github.com/wlmsim/wlmsim/sim/result"
)

// maxFullBuckets is the most groups that are explained for one period, unless the report is verbose.
const maxFullBuckets = 3

// fullBuckets writes a line for each period and group with throttling, which says who held the permits.
// If a group's 429s had several causes, the line is about the most common one. A line that would
// repeat an earlier one refers to it instead.
func (p *printer) fullBuckets(r *result.Result) {
	periods := shownPeriods(r)
	var labels, texts []string
	width := 0
	firstLabel := map[string]string{} // The key is a description.
	for i, period := range periods {
		var groups []string
		for _, b := range period.FullBuckets {
			if !p.Verbose && (len(groups) == maxFullBuckets || slices.Contains(groups, b.Group)) {
				continue
			}
			groups = append(groups, b.Group)
			label := periodLabel(periods, i)
			width = max(width, columns.Width(label))
			labels = append(labels, label)
			if first, repeats := firstLabel[b.Description]; repeats && !p.Verbose {
				attempts := safetext.Count(b.Throttled, "attempt")
				texts = append(texts, fmt.Sprintf("%s throttled %s, for the same reason as in %s", b.Group, attempts, first))
				continue
			}
			firstLabel[b.Description] = label
			texts = append(texts, b.Description)
		}
	}
	for i, text := range texts {
		// The unit of a duration is tied to its number while the text is wrapped.
		tied := durationInText.ReplaceAllString(clean(text), "${1}_$2")
		lines := durationInText.ReplaceAllString(p.wrapped(tied, width+4), "$1 $2")
		fmt.Fprintf(p, "  %s  %s\n", columns.Pad(labels[i], width), lines)
	}
}

// durationInText matches the end of a duration in an explanation, as in "for up to 159 ms,".
var durationInText = regexp.MustCompile(`(\d)[ _](m?s,)`)
