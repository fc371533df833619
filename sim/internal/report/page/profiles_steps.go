package page

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/result"
)

// alignedSteps puts the step rows of several runs side by side, in the order of their times. Rows are matched by
// their action. If a run has several rows with the same action, its nth such row is matched with the nth of each
// other run.
func alignedSteps(runs []*result.Result) (rows []profileRow) {
	type key struct {
		action string
		nth    int
	}
	var keys []key
	stepsOf := map[key][]*result.StepRow{}
	for column, r := range runs {
		seen := map[string]int{}
		for i := range r.StepRows {
			step := &r.StepRows[i]
			k := key{step.Action, seen[step.Action]}
			seen[step.Action]++
			if stepsOf[k] == nil {
				keys = append(keys, k)
				stepsOf[k] = make([]*result.StepRow, len(runs))
			}
			stepsOf[k][column] = step
		}
	}

	for _, k := range keys {
		rows = append(rows, alignedRow(k.action, stepsOf[k]))
	}
	slices.SortStableFunc(rows, func(a, b profileRow) int { return cmp.Compare(a.start, b.start) })
	return rows
}

// alignedRow combines the rows that several runs have for the same step into one row, with a cell for each run. An
// element of steps is nil if that run has no such row.
func alignedRow(action string, steps []*result.StepRow) profileRow {
	row := profileRow{At: "–", Label: action, start: math.Inf(1)}
	var times []string
	for _, step := range steps {
		if step == nil {
			row.Cells = append(row.Cells, profileCell{Text: "–"})
			continue
		}
		text := strings.Join(step.Results, "\n")
		if text == "" && slices.Contains(steps, nil) {
			text = "yes"
		}
		if step.Unmet {
			text = "✕ " + text
		}
		row.Cells = append(row.Cells, profileCell{text, step.Unmet})
		row.beginsLag = row.beginsLag || step.Lag > 0
		if step.At != nil && !slices.Contains(times, secondsText(*step.At)) {
			row.start, times = min(row.start, *step.At), append(times, secondsText(*step.At))
		}
	}

	if times != nil {
		row.At = strings.Join(times, " or ")
	}
	return row.merged()
}

func secondsText(seconds float64) string {
	return strconv.FormatFloat(math.Round(seconds*1000)/1000, 'f', -1, 64) + "\u00a0s"
}

// merged returns the row with a single cell if all its cells are equal.
func (r profileRow) merged() profileRow {
	if len(slices.Compact(slices.Clone(r.Cells))) == 1 {
		r.Cells = r.Cells[:1]
	}
	return r
}

// shownSteps chooses the steps that a table shows. If the page has no other [profileSet], and the steps are few, it
// returns them all. Otherwise it returns the first steps whose results differ between the profiles. If there is
// room, it adds the registration lags, and the steps before the first difference, provided that those are no more
// than [maxPrelude]. The footer counts the differing steps that were left out, or is ifSame if none differs.
func shownSteps(steps []profileRow, alone bool, ifSame string) (shown []profileRow, footer string) {
	room := maxStepsAmong
	if alone {
		room = maxStepsAlone
	}
	first := slices.IndexFunc(steps, profileRow.differs)
	if steps != nil && first < 0 {
		footer = ifSame
	}
	if alone && len(steps) <= room {
		return steps, footer
	}

	for i, r := range steps {
		isShortPrelude := i < first && first <= maxPrelude
		if r.differs() || r.beginsLag || isShortPrelude {
			shown = append(shown, r)
		}
	}
	if len(shown) > room {
		shown = slices.DeleteFunc(shown, func(r profileRow) bool { return !r.differs() })
	}
	if len(shown) > room {
		return shown[:room], fmt.Sprintf("The profiles differ in %s.", english.Count(len(shown)-room, "more step"))
	}
	return shown, footer
}
