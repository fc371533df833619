package steplog

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Injection is one fault of a step. A step injects one for each repetition, and each node that it affects.
type Injection struct {
	step  *step
	fault history.Fault
	// inProcess is set for a hold or a pause, which ends with its node's process.
	inProcess bool
	lifted    bool // The scenario gave the fault no end, so the run is ending it.
}

// faults sums up the faults that one step has injected, over all its repetitions and nodes.
type faults struct {
	targets    []string // nodes on which a fault was injected
	active     int
	last       faultEnd
	cutShort   []faultEnd // for each node, the first injection that a crash or a release ended
	leftOut    []string   // nodes that a hold has skipped, because they were down when it began
	incomplete string     // the first reason why the step did less than it says, or ""
}

type faultEnd struct {
	node  string
	at    time.Duration
	cause string // "" if the step's duration or an end step has ended the fault
}

// FaultBegan records that a step has injected a fault. inProcess means that it ends if its node goes down.
func (l *Log) FaultBegan(of *scenario.Lasting, fault history.Fault, inProcess bool) (one *Injection) {
	l.update(func() {
		one = &Injection{step: l.byFault[of], fault: fault, inProcess: inProcess}
		l.injections = append(l.injections, one)
		f := &one.step.faults
		f.active++
		if target := string(fault.Nodes); !slices.Contains(f.targets, target) {
			f.targets = append(f.targets, target)
		}
	})
	return one
}

// LeftOut records that a step has skipped some of its nodes.
func (l *Log) LeftOut(a *scenario.Action, nodes []string) {
	l.update(func() {
		f := &l.byAction[a].faults
		f.leftOut = slices.Compact(slices.Sorted(slices.Values(append(f.leftOut, nodes...))))
	})
}

// Incomplete is like [Log.Impossible] for a step that has injected some of its faults.
func (l *Log) Incomplete(a *scenario.Action, why error) {
	l.update(func() {
		f := &l.byAction[a].faults
		f.incomplete = cmp.Or(f.incomplete, why.Error())
	})
}

// Healing records that the run is over, and is about to end the remaining faults.
func (l *Log) Healing() { l.update(func() { l.healing = true }) }

// Lifted records that the run is about to end a fault which has no end of its own.
func (l *Log) Lifted(one *Injection) { l.update(func() { one.lifted = true }) }

// FaultEnded records that a fault has been undone. It does nothing if the fault has ended before. After
// [Log.Healing], it also ignores a fault that was passed to [Log.Lifted], so that its row says "until the end".
func (l *Log) FaultEnded(one *Injection) {
	l.update(func() {
		switch {
		case !one.lifted:
			l.endLocked(one, "")
		case !l.healing:
			l.endLocked(one, "lifted for waiting requests")
		}
	})
}

// Released records that a node no longer holds any goroutine at step, which is a named point in the node's code.
// That ends all holds at that point, whichever steps of the scenario injected them.
func (l *Log) Released(node string, step probe.Step) {
	l.update(func() {
		l.cutShortLocked("released", func(f history.Fault) bool { return f == history.FaultKind(step).On(node) })
	})
}

func (l *Log) endNodeFaultsLocked(node string) {
	l.cutShortLocked(node+" went down", func(f history.Fault) bool { return string(f.Nodes) == node })
}

// cutShortLocked ends the matching holds and pauses early, and records the cause. It does nothing after
// [Log.Healing], so that their rows say "until the end".
func (l *Log) cutShortLocked(cause string, matches func(history.Fault) bool) {
	for _, one := range slices.Clone(l.injections) {
		if l.healing || !one.inProcess || !matches(one.fault) {
			continue
		}
		l.endLocked(one, cause)
		f := &one.step.faults
		if !slices.ContainsFunc(f.cutShort, func(e faultEnd) bool { return e.node == f.last.node }) {
			f.cutShort = append(f.cutShort, f.last)
		}
	}
}

func (l *Log) endLocked(one *Injection, cause string) {
	if i := slices.Index(l.injections, one); i >= 0 {
		l.injections = slices.Delete(l.injections, i, i+1)
		one.step.faults.active--
		one.step.faults.last = faultEnd{string(one.fault.Nodes), l.nowLocked().at, cause}
	}
}

// describe returns the result in a fault's row, such as "until 5s". It says when the step's last fault ended,
// which nodes the step skipped, and which faults ended early.
func (f *faults) describe(repeated, unfinished bool) string {
	text := join("until "+scenariotime.Format(f.last.at), f.last.cause)
	switch {
	case f.active > 0 && unfinished:
		text = "still active"
	case f.active > 0:
		text = "until the end"
	case repeated:
		text = "the last repetition lasted " + text
	}
	if f.leftOut != nil {
		text = join(text, "not on "+english.List(f.leftOut, maxNames))
	}
	text = join(text, f.incomplete)

	var early []string
	for _, e := range f.cutShort {
		if f.active > 0 || e.at < f.last.at {
			early = append(early, "on "+e.node+" at "+scenariotime.Format(e.at))
		}
	}
	if early == nil {
		return text
	}
	return join(text, "ended early "+english.List(early, maxNames))
}

func (f *faults) describeTargets() string {
	return "targeted " + strings.ReplaceAll(english.List(f.targets, maxNames), "|", " | ")
}
