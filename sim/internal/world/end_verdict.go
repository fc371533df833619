package world

import (
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/internal/groupstats"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// judge completes the result at the end of a run, with the verdicts of the invariants and
// expectations, the counters and the warnings.
func (w *world) judge(r *result.Result, facts finalFacts) {
	w.endHistory(r)
	checks := w.judgeInvariants(facts)
	if w.options.Plugin != nil {
		r.Limiter = limiterStats(facts)
	}
	checks = append(checks, w.checkBreaks(checks)...)
	checks = append(checks, w.reporter.Report(r)...)
	r.Notes = append(r.Notes, w.lagNotes()...)
	for _, note := range w.lostNames.List() {
		r.Notes = append(r.Notes, *note)
	}
	w.countGroups(r, facts[w.local])
	w.reportRemotes(r, facts)
	r.Notes = append(r.Notes, w.defaultLimitNotes(r.Groups)...)
	r.Notes = append(r.Notes, unretriedNotes(w.player.File(), r.Loads)...)
	w.local.warnOfUnusedDelays()
	r.Warn(w.ledger.RunWarnings()...)
	r.Add(result.Of(checks)...)
	for i := range r.Checks {
		if r.Checks[i].Name == string(scenario.Settles) {
			r.Checks[i].Goroutines = w.goroutinesAtHang
			r.Checks[i].At = w.hangsSince
		}
	}
}

// judgeInvariants returns the verdict of each invariant, over all clusters. The history must have ended.
func (w *world) judgeInvariants(facts finalFacts) []check.Result {
	checks := check.Complete(&w.switches, w.local.checks.Finish(facts[w.local]), "the run recorded nothing")
	w.judgeRemotes(checks, facts)
	if w.options.Plugin != nil {
		for sc := range facts {
			_, denied := sc.checks.Limiter()
			w.observer.StepLog.DeniedNeedlessly(denied)
		}
	}
	w.useFileNamesAndTimes(checks)
	if w.mode.realTime {
		skipTimedInvariant(checks)
	}
	return checks
}

// useFileNamesAndTimes makes the results of invariants match the scenario file. It puts the file's names
// into their messages, and converts their times to the time since the scenario's time 0.
func (w *world) useFileNamesAndTimes(checks []check.Result) {
	w.nameIn(checks)
	for i := range checks {
		if at := &checks[i].At; at.Valid {
			at.Elapsed, at.Valid = w.fileClock.Convert(at.Elapsed)
		}
	}
}

// nameIn puts the names of groups, users and roles into the messages of checks. An exploration calls
// it for every schedule, so it does no work for checks that have found nothing.
func (w *world) nameIn(checks []check.Result) {
	names := sync.OnceValue(w.reporter.NameReplacer)
	for i, c := range checks {
		if c.Verdict != check.Passed && c.Verdict != check.NotChecked {
			checks[i].Message = names().Replace(c.Message)
		}
	}
}

// endHistory stops recording events, and adds the history to the result.
func (w *world) endHistory(r *result.Result) {
	w.record.end()
	if w.record.enabled() {
		r.History = w.record.log
		r.TraceHash = w.record.log.Hash()
		r.Names = w.reporter.Names()
	}
}

// checkBreaks is [check.JudgeBreaks] for a run. A check fails if its invariant held in a run that reached its end.
func (w *world) checkBreaks(invariants []check.Result) []check.Result {
	resultOf := func(name string) *check.Result {
		return &invariants[slices.IndexFunc(invariants, func(c check.Result) bool { return c.Name == name })]
	}
	return check.JudgeBreaks(w.file, resultOf, func(c *check.Result, invariant check.Result) {
		switch {
		case w.early.requested():
			c.Verdict, c.Message = check.NotChecked, notReached
		case w.reporter.CutShort():
			c.Message = invariant.Name + " is listed under breaks, but the run ended early"
		case invariant.Idle:
			c.Verdict, c.Message = check.Failed, invariant.Name+" is listed under breaks, but "+invariant.Message
		case invariant.Verdict == check.Passed:
			c.Verdict, c.Message = check.Failed, invariant.Name+" holds, but is listed under breaks"
		}
	})
}

// countGroups sets each group's counters in the result to their sums over all nodes. The sums
// include what a node had counted before it crashed or stopped.
func (w *world) countGroups(r *result.Result, facts *check.Facts) {
	r.Groups = map[string]result.Counters{}
	for _, inc := range facts.Incarnations {
		for _, s := range inc.Stats {
			name := w.player.IDs.NameOf(s.ID)
			c := r.Groups[name]
			groupstats.Add(&c, s)
			r.Groups[name] = c
		}
	}
}
