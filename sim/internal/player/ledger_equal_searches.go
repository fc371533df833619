package player

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Pool records for each of the given searches what has been recorded for any of them: whether it had
// an effect, and which limits it met. It is for equal searches, each of which stands for the others.
func (l *Ledger) Pool(searches []*scenario.Action) {
	for _, to := range searches {
		for _, from := range searches {
			l.EffectOf(to).include(l.EffectOf(from))
			l.includeMet(to.ID(), from.ID())
		}
	}
}

// CheckNames returns the names of the checks of an action's own expectations.
func (l *Ledger) CheckNames(a *scenario.Action) (names []string) {
	for i := range a.Expect {
		names = append(names, l.script.byAction[a].check(l.script.file, i).Name)
	}
	return names
}

// include records for e what has been recorded for another effect.
func (e *Effect) include(other *Effect) {
	if other.WasHit() {
		e.Hit()
	}
	if other.expected.Load() {
		e.expected.Store(true)
	}

	given := other.reasonsSoFar()
	for reason, text := range map[*string]string{
		&e.missed:     given.missed,
		&e.uncertain:  given.uncertain,
		&e.failure:    given.failure,
		&e.impossible: given.impossible,
		&e.partly:     given.partly,
		&e.leftOut:    given.leftOut,
	} {
		if text != "" {
			e.note(reason, text)
		}
	}
}

// includeMet adds the limits that one search has met to those of another.
func (l *Ledger) includeMet(to, from string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.met[from] {
		if !slices.Contains(l.met[to], m) {
			l.met[to] = append(l.met[to], m)
		}
	}
}
