package explore

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// exchange lets a large search execute one schedule for all its renamings (see [twins]), and still
// report what a search of all schedules would.
//
// The search begins without it, and so executes some renamings of a schedule but not others. The
// exchange remembers those early schedules, so that it later counts every schedule exactly once.
// Its methods accept a nil receiver, which stands for a search that exchanges nothing.
type exchange struct {
	twins *twins
	// early holds the key of each schedule that was executed before the exchange began.
	early map[string]bool
	// earlyCanonical holds the steps of the canonical ones among them, until the exchange begins.
	earlyCanonical [][]move
	// random draws the renamings to execute. It is nil until the exchange begins.
	random *rand.Rand
	// checksOf holds, for each twin, the names of the checks of its actions' expectations.
	checksOf map[int][]string
	// predicted counts the schedules that were not executed, and repeated those that were executed twice.
	predicted, repeated int
}

// newExchange returns an exchange that has not begun, or nil if the file has no twins.
func newExchange(p *program) *exchange {
	t := p.findTwins()
	if t == nil {
		return nil
	}

	e := &exchange{twins: t, early: map[string]bool{}, checksOf: map[int][]string{}}
	for _, thread := range slices.Concat(t.sets...) {
		actions := p.file.Explore.Actors[thread].Actions
		for i := range actions {
			e.checksOf[thread] = append(e.checksOf[thread], player.LedgerOf(p.world).CheckNames(&actions[i])...)
		}
	}
	return e
}

// renameCheck returns the check that fails in a renaming of a schedule in which the named one has failed.
func (e *exchange) renameCheck(name string, r renaming) string {
	for thread, names := range e.checksOf {
		if i := slices.Index(names, name); i >= 0 {
			return e.checksOf[int(r[thread])][i]
		}
	}
	return name
}

func (e *exchange) hasBegun() bool { return e != nil && e.random != nil }

// schedulesPerExecution returns the number of schedules that a queued one stands for.
func (e *exchange) schedulesPerExecution() int {
	if !e.hasBegun() {
		return 1
	}
	return len(e.twins.renamings)
}

// chooserOf returns the chooser that executes a queued schedule.
//
// Renamings differ in one respect: held searches are released in the order of the file, whoever
// started first. If only canonical schedules were executed, the first twin to start would always
// be the first to release its permit. So the renaming to execute is drawn.
func (e *exchange) chooserOf(queued *pendingSchedule) chooser {
	if !e.hasBegun() {
		return queued
	}
	renamings := e.twins.renamings
	return e.twins.rename(queued, renamings[e.random.IntN(len(renamings))])
}

// scheduleKey returns a map key that is equal for equal schedules.
func scheduleKey(steps []move) string {
	key := make([]byte, 0, 2*len(steps))
	for _, m := range steps {
		key = append(key, m.thread)
		if m.stop != nil {
			key = fmt.Appendf(key, "@%d:%s;", m.stop.thread, m.stop.position())
		}
	}
	return string(key)
}

// beginExchange leaves only canonical schedules in the queue. The canonical schedules that have left
// it earlier may lack some of their renamings, so it executes one of those for each.
func (ex *explorer) beginExchange(pending *scheduleQueue) (proceed bool, err error) {
	e := ex.exchange
	if e == nil {
		return true, nil
	}
	e.random = rand.New(rand.NewPCG(0, 1))
	pending.keepCanonical(e.twins)

	var choosers []chooser
	for _, steps := range e.earlyCanonical {
		isMissing := func(r renaming) bool { return !e.early[scheduleKey(r.renameMoves(steps))] }
		if i := slices.IndexFunc(e.twins.renamings, isMissing); i >= 0 {
			whole := &pendingSchedule{parent: steps, branchStep: len(steps)}
			choosers = append(choosers, e.twins.rename(whole, e.twins.renamings[i]))
		}
	}
	e.earlyCanonical = nil

	for batch := range slices.Chunk(choosers, batchSize) {
		proceed, err := ex.executeBatch(batch, false, func(_ int, x executionResult) (bool, error) { return ex.addSearched(x) })
		if !proceed {
			return false, err
		}
	}
	return true, nil
}

// addSearched is like [explorer.add] for an execution of the search. Once the exchange has begun, it
// also adds the schedule's renamings.
func (ex *explorer) addSearched(x executionResult) (proceed bool, err error) {
	e := ex.exchange
	switch {
	case e == nil:
		return ex.add(x)
	case !e.hasBegun():
		e.early[scheduleKey(x.moves)] = true
		if e.twins.isCanonical(x.moves) {
			e.earlyCanonical = append(e.earlyCanonical, x.moves)
		}
		return ex.add(x)
	case x.err != nil || x.renamedOutcomes == nil: // The execution ends the exploration.
		return ex.add(x)
	case e.early[scheduleKey(x.moves)]: // The drawn renaming has been executed and counted before.
		e.repeated++
	default:
		if proceed, err := ex.add(x); !proceed {
			return false, err
		}
	}

	for n := 1; n < len(e.twins.renamings); n++ {
		if proceed, err := ex.addRenaming(&x, n); !proceed {
			return false, err
		}
	}
	return true, nil
}

// addRenaming counts the nth renaming of x's schedule under the outcome that it should have. If the report
// would show that renaming, it is executed instead. So every outcome, message and example comes from a
// real execution.
func (ex *explorer) addRenaming(x *executionResult, n int) (proceed bool, err error) {
	e := ex.exchange
	r := e.twins.renamings[n]
	renamed := shortest{steps: r.renameMoves(x.moves), preemptions: x.preemptions}
	if e.early[scheduleKey(renamed.steps)] {
		return true, nil
	}

	o := ex.outcomes[x.renamedOutcomes[n]]
	shown := o == nil || renamed.isSimplerThan(&o.shortest)
	for _, c := range x.failed {
		known := ex.failures[e.renameCheck(c.Name, r)]
		isWorse := known == nil || check.Worse(c.Verdict, known.Verdict)
		shown = shown || isWorse || (c.Verdict == known.Verdict && renamed.isSimplerThan(&known.shortest))
	}
	switch {
	case shown && ex.options.Context.Err() != nil: // A stopped exploration begins no further execution.
		return true, nil
	case shown:
		return ex.add(ex.executeAgain(renamed.steps, false))
	}

	o.schedules++
	e.predicted++
	ex.countSchedule()
	return !ex.callUntil(false), nil
}

// poolTwins credits each search of a twin with the effects and limits of the same search of the
// others, which it would have had in the renamings that were not executed.
func (ex *explorer) poolTwins() {
	if !ex.exchange.hasBegun() {
		return
	}
	actors := ex.file.Explore.Actors
	for _, set := range ex.exchange.twins.sets {
		for i := range actors[set[0]].Actions {
			var searches []*scenario.Action
			for _, thread := range set {
				searches = append(searches, &actors[thread].Actions[i])
			}
			player.LedgerOf(ex.world).Pool(searches)
		}
	}
}

// namesOfTwins returns the names of the actors in each set of twins.
func (ex *explorer) namesOfTwins() [][]string {
	names := make([][]string, len(ex.exchange.twins.sets))
	for i, set := range ex.exchange.twins.sets {
		for _, thread := range set {
			names[i] = append(names[i], ex.threads[thread])
		}
	}
	return names
}
