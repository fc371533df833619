package page

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// sizeChoice says which lines stand out in the table of wlmsim size. Its numbers are positions in the table, from 1,
// and 0 means no line.
type sizeChoice struct {
	// Highlighted is the line with the recommended values, or else the one that comes closest to missed goals.
	Highlighted int `json:"highlighted"`
	// Remarked is the line after whose values Remark stands, such as "(as logged)".
	Remarked int    `json:"remarked"`
	Remark   string `json:"remark"`
	// Selected is the line whose users the page lists until the reader selects another.
	Selected int `json:"selected"`
}

func sizeChoiceOf(r *result.Result) sizeChoice {
	s := r.Sizing
	isMissed := r.Verdict != check.Passed
	switch {
	case s.Best == 0 || len(s.Set) == 0:
		return sizeChoice{Selected: 1}
	case s.Recommended != nil:
		line := recommendedLine(s)
		return sizeChoice{Highlighted: line, Remarked: s.Best, Remark: remarkOnBest(s), Selected: cmp.Or(line, s.Best)}
	case isMissed && s.Kind == "":
		return sizeChoice{Highlighted: s.Best, Remarked: s.Best, Remark: "(closest)", Selected: s.Best}
	}
	// The answer is withheld. The result still has a best line, but to single that line out would read as advice.
	return sizeChoice{}
}

// recommendedLine returns the position of the line with the recommended values, or 0 if they were not simulated.
// That can be another line than the best one, because a recommendation allows for what an import had to guess.
func recommendedLine(s *result.Sizing) int {
	return 1 + slices.IndexFunc(s.Lines, func(l result.Line) bool { return slices.Equal(l.Values, s.Recommended) })
}

// remarkOnBest says for which case the best line is the answer, if some values are recommended.
func remarkOnBest(s *result.Sizing) string {
	isUncertain := s.Kind != "" && s.Kind != "single"
	switch {
	case isUncertain && *s.FromLog:
		return "(as logged)"
	case isUncertain || s.Range != nil:
		return "(as assumed)"
	}
	return "✓"
}
