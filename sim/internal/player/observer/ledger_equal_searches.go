package observer

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Pool merges the records of the given searches, so that each has the effects and the limits that any of them has
// had. It is for the searches of equal actors in an exploration. The explorer skips schedules that only swap such
// actors, so what happened to one of the searches could have happened to each.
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
		names = append(names, l.script.ByAction[a].Check(l.script.File, i).Name)
	}
	return names
}

// include adds the record of another search step to e.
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

// includeMet adds the groups and limits that applied to the search with the id from to those of the search with
// the id to.
func (l *Ledger) includeMet(to, from string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.met[from] {
		if !slices.Contains(l.met[to], m) {
			l.met[to] = append(l.met[to], m)
		}
	}
}
