package shrink

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The shrinker writes its findings into a scenario's description, the key "about". These are the fixed sentences.
const (
	uncheckedRemovals  = "The removals were not checked in time, so the original run can have another cause."
	noControl          = "No control met the expectation, so nothing was removed."
	holdsWithoutFaults = "The expectation holds without the faults."
)

// These patterns match the sentences that the shrinker writes, word for word. A looser pattern could also match a
// user's own sentence that counts seeds.
const (
	othersPattern = `(?:, and \d+ in another way)?`
	faultPattern  = `; [\w ]+ without steps\.[^;]+? \(\w+\)(?:, which can be chance)?` + othersPattern
	countsPattern = `\d+ of \d+ seeds fail` + othersPattern + `(?:, without any fault|(?:` + faultPattern + `)+)\.`

	profilePattern = `Under reviewed, \d+ of \d+ fail` + othersPattern + `\.`
	seedPattern    = `The expectation holds with --seed \d+(?: --set (?:'[^']*'|\S+))*`
	controlPattern = profilePattern + `|` + seedPattern + `|` + holdsWithoutFaults + `|` + noControl
)

// earlierFindings matches the sentences that an earlier shrink has added to a file's "about": how many seeds fail,
// and which [control] passes. If the warning uncheckedRemovals stands between them, the pattern captures it, so
// that the caller can keep it.
var earlierFindings = regexp.MustCompile(` ?` + countsPattern + `( ` + uncheckedRemovals + `)?(?: (?:` + controlPattern + `))?`)

// describeFaults returns a sentence that says how many seeds fail a file, and how many fail without each of its
// faults. It returns "" if no seed has reached a verdict, for example because the time was up. It also returns "" if
// the file has no faults and slippageRuledOut is false.
//
// If slippageRuledOut is false, the file may fail for another reason than the original did (see [cure]). The
// sentence then does not claim that any fault is unnecessary.
func describeFaults(t *trials, f *scenario.File, slippageRuledOut bool) string {
	with := t.rate(f)
	faults, _ := partsOf(f)
	count := fmt.Sprintf("%v seeds fail%s", with, with.describeOthers())
	switch {
	case with.decided == 0, faults == nil && !slippageRuledOut:
		return ""
	case faults == nil:
		return count + ", without any fault."
	}

	clauses := []string{count}
	for _, i := range faults {
		name := fmt.Sprintf("%s (%s)", scenario.StepPath(f.Steps[i].ID(), i), f.Steps[i].Name())
		g, err := without(f, []part{i})
		if err != nil {
			clauses = append(clauses, "the file is invalid without "+name)
			continue
		}

		rate := t.rate(g)
		failsLess := rate.failed*with.decided < with.failed*rate.decided
		outOfTime := rate.decided == 0 && t.ctx.Err() != nil
		switch {
		case outOfTime, !failsLess && !slippageRuledOut:
			clauses = append(clauses, "no time to try without "+name)
		case rate.decided == 0:
			clauses = append(clauses, "no verdict without "+name)
		case failsLess && !rate.isClearlyBelow(with):
			clauses = append(clauses, fmt.Sprintf("%v without %s, which can be chance%s", rate, name, rate.describeOthers()))
		default:
			clauses = append(clauses, fmt.Sprintf("%v without %s%s", rate, name, rate.describeOthers()))
		}
	}
	return strings.Join(clauses, "; ") + "."
}
