package size

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// period selects searches by when their clients first sent them, as from and until do in a scenario's
// expressions. The zero value selects all.
type period struct {
	from, until scenario.Duration // until is excluded, and 0 if the period has no end.
}

func (p period) isSet() bool { return p != period{} }

func (p period) covers(sent time.Duration) bool {
	return sent >= time.Duration(p.from) && (p.until == 0 || sent < time.Duration(p.until))
}

var (
	withPeriod = regexp.MustCompile(`^(.+?)((?:\.\w+\([^()]*\))+)(?:\.latency)?$`)
	periodCall = regexp.MustCompile(`\.(\w+)\(([^()]*)\)`)
)

// cutPeriod splits a name such as web.from(10m).until(11m) into web and its period. A name without a
// period stays as it is. end is the time by which the scenario has sent its last search.
func cutPeriod(name string, end time.Duration) (rest string, p period, err error) {
	parts := withPeriod.FindStringSubmatch(name)
	if parts == nil {
		return name, p, nil
	}

	for _, call := range periodCall.FindAllStringSubmatch(parts[2], -1) {
		word := call[1]
		if word == "during" {
			return "", p, errors.New("size looks for a limit without the faults, so during selects nothing: use from and until, or compare limits with wlmsim run --set")
		}
		if word != "from" && word != "until" {
			return "", p, errors.New("a period is written NAME.from(10m), NAME.until(11m) or NAME.from(10m).until(11m)")
		}

		var at scenario.Duration
		if err := at.UnmarshalText([]byte(strings.TrimSpace(call[2]))); err != nil {
			return "", p, fmt.Errorf("%s: %w", word, err)
		}
		switch {
		case word == "from":
			p.from = max(p.from, at)
		case at == 0:
			return "", p, errors.New("the period is empty: until must be later than 0s")
		case p.until == 0 || at < p.until:
			p.until = at
		}
	}

	switch {
	case p.until != 0 && p.until <= p.from:
		return "", p, fmt.Errorf("the period is empty: until(%v) must be later than from(%v)", p.until, p.from)
	case time.Duration(p.from) > end:
		return "", p, fmt.Errorf("the period begins at %v, but the loads end at %v", p.from, scenario.Duration(end))
	}
	return parts[1], p, nil
}

// within returns a copy of the subject that selects only the searches which are sent in the period p. It adds the
// period to the subject's name and description.
func (s subject) within(p period) subject {
	s.period = p
	written := ""
	if p.from > 0 {
		written = fmt.Sprintf(".from(%v)", p.from)
		s.description = fmt.Sprintf("%s from %v", s.description, p.from)
	}
	if p.until > 0 {
		written = fmt.Sprintf("%s.until(%v)", written, p.until)
		s.description = fmt.Sprintf("%s until %v", s.description, p.until)
	}
	at := len(s.name)
	if s.except != nil {
		at = strings.Index(s.name, " except ")
	}
	s.name = s.name[:at] + written + s.name[at:]
	return s
}

// sampleForGoals is [Question.sampleFor], but it keeps the whole log if a goal is about a period of time, as
// logs.from(10m).throttled < 2% is. The busiest part of the log need not contain that period.
func (q *Question) sampleForGoals(budget, runs int) sample {
	s := q.sampleFor(budget, runs)
	if q.goals.any(func(g goal) bool { return g.period.isSet() }) {
		s.period, s.offset = nil, 0
	}
	return s
}
