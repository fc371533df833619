package world

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// start is one execution of a step. A repeated step has several.
type start struct {
	at     time.Duration
	number int // of the step in the file
}

// agenda has the steps that have not started yet.
type agenda struct {
	timed []start          // in order of time, then of the file
	after map[string][]int // numbers of the steps after another one, by its id
	end   time.Duration    // of the last step, as far as that is known
}

func (w *world) agenda() *agenda {
	a := &agenda{after: map[string][]int{}}
	for i := range w.file.Steps {
		if before := w.file.Steps[i].After; before != "" {
			a.after[before] = append(a.after[before], i)
		} else {
			a.add(i, &w.file.Steps[i], 0)
		}
	}
	a.sort()
	w.awaited.over, w.awaited.left = make(chan string, len(a.after)), map[string]int{}
	for i := range w.file.Steps {
		if s := &w.file.Steps[i]; a.after[s.ID()] != nil {
			w.awaited.left[s.ID()] = 0
			if s.Answered() {
				w.awaited.left[s.ID()] = max(s.Times, 1)
			}
		}
	}
	return a
}

// add adds all executions of a step. Its times count from begin.
func (a *agenda) add(number int, s *scenario.Step, begin time.Duration) {
	length := time.Duration(0)
	if l := s.Lasting(); l != nil {
		length = time.Duration(l.For)
	}
	for k := range max(s.Times, 1) {
		at := begin + time.Duration(s.At) + time.Duration(k)*time.Duration(s.Every)
		a.timed = append(a.timed, start{at, number})
		a.end = max(a.end, at+length)
	}
}

func (a *agenda) sort() {
	slices.SortFunc(a.timed, func(a, b start) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.number, b.number)) })
}

// awaited has the steps that others come after. The zero value has none.
type awaited struct {
	over chan string // ids of steps that have ended, with room for all

	mu   sync.Mutex
	left map[string]int // requests without an answer and faults in force, by id
}

// faultBegan records that a step affects a node, or one more.
func (a *awaited) faultBegan(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.left[id]; known {
		a.left[id]++
	}
}

// ended records that a request was answered or a fault ended. If that was the last one of
// a step, the driver starts the steps after it.
func (a *awaited) ended(id string) {
	a.mu.Lock()
	left := a.left[id]
	if left > 0 {
		a.left[id]--
	}
	a.mu.Unlock()
	if left == 1 {
		a.over <- id
	}
}

// drive starts the loads and each step at its time. It returns after the end of the
// last step and load, and after the body of [Drive] has returned. It returns an error
// if the body did not return.
func (w *world) drive(b *bodyRun) error {
	a := w.agenda()
	for _, l := range w.loads {
		a.end = max(a.end, time.Duration(l.spec.From)+l.length())
		w.client(l.run)
	}
	for len(a.timed)+len(a.after) > 0 {
		next := max(a.end, w.now()) + patience + w.longestSearch()
		if len(a.timed) > 0 {
			next = a.timed[0].at
		}
		ended, err := w.waitUntil(next, b)
		switch {
		case err != nil:
			return err
		case ended != "":
			for _, number := range a.after[ended] {
				a.add(number, &w.file.Steps[number], w.now())
			}
			a.sort()
			delete(a.after, ended)
		case len(a.timed) > 0:
			w.startTimed(a.timed[0])
			a.timed = a.timed[1:]
		default:
			w.neverBegan(a)
			a.after = nil
		}
	}
	if _, err := w.waitUntil(a.end, b); err != nil {
		return err
	}
	return w.waitForBody(b)
}

// neverBegan reports the steps after steps that do not end.
func (w *world) neverBegan(a *agenda) {
	for _, id := range sortedKeys(a.after) {
		for _, number := range a.after[id] {
			w.inconclusive(number, fmt.Sprintf("the step did not begin: it comes after %s, which has not ended", id))
		}
	}
}

// inconclusive reports a step that could not be carried out.
func (w *world) inconclusive(number int, why string) {
	w.failed.add(Check{Name: w.file.Steps[number].Name(), Verdict: check.Inconclusive, Line: w.file.Line(fmt.Sprintf("steps[%d]", number)), Message: why})
}

func (w *world) startTimed(s start) {
	if err := w.startStep(s.at, &w.file.Steps[s.number].Action); err != nil {
		w.inconclusive(s.number, fmt.Sprintf("the step at %v failed: %v", s.at, err))
	}
}

// startStep starts a step. It returns an error if that was not possible.
func (w *world) startStep(at time.Duration, a *scenario.Action) error {
	if w.remote != nil {
		w.readGroups() // for their IDs
	}
	switch {
	case a.Request() != nil:
		return w.requestStep(a, a.Request().Via)
	case a.End != nil:
		return w.endStep(a)
	case a.Link != nil:
		return w.link(a.Link)
	case a.Crash != nil:
		return w.crash(a.Crash)
	case a.Leave != nil:
		return w.leave(a.Leave)
	case a.Join != nil:
		return w.join(a)
	case a.Lead != nil:
		wait, err := w.transfer(a.Lead)
		if err != nil {
			w.event(history.Event{Kind: history.FaultEnd, Detail: "leadership stays: " + err.Error()})
			return nil
		}
		w.client(func() { _ = wait() }) // the history shows an error
	case a.Delay != nil:
		return w.delay(a.Delay)
	case a.Fail != nil:
		return w.fail(a.Fail)
	case a.Clock != nil:
		return w.setClock(a.Clock)
	default:
		w.expectNow(at, a)
	}
	return nil
}

// requestStep sends the request of a step.
func (w *world) requestStep(a *scenario.Action, via string) error {
	members, err := w.resolve(via)
	if err != nil {
		return err
	}
	wait, err := w.request(a, members[0])
	if err == nil {
		w.client(func() { w.answered(a, wait()) })
	}
	return err
}

// endStep ends what an earlier step began. The end of a point in time is a request.
func (w *world) endStep(a *scenario.Action) error {
	switch of := w.stepOf(a.End.Of); {
	case a.End.Of == scenario.AllLinks:
		w.endFaults(w.faultsOf(a.End))
	case a.End.Of == scenario.AllCrashes:
		crashes := w.faultsOf(a.End) // not those of later steps at this instant
		w.client(func() { w.endFaults(crashes) })
	case of.Search != nil:
		w.cancel(a.End.Of)
	case of.OpenPit != nil:
		return w.requestStep(a, a.End.Via)
	default:
		w.client(func() { w.endFaults(w.faultsOf(a.End)) }) // it may wait for the goroutines of a crashed node
	}
	return nil
}

// stepOf returns the step with an id, or nil.
func (w *world) stepOf(id string) *scenario.Step {
	steps := w.extended.Load().Steps
	i := slices.IndexFunc(steps, func(s scenario.Step) bool { return s.ID() == id })
	if i < 0 {
		return nil
	}
	return &steps[i]
}

func (w *world) setClock(c *scenario.Clock) error {
	members, err := w.resolve(c.Node)
	if err == nil {
		members[0].clock.Store(int64(c.By))
	}
	return err
}

// crash kills nodes and restarts them later. Nodes that are down are left alone.
func (w *world) crash(c *scenario.Crash) error {
	members, err := w.resolve(c.Node)
	if err != nil {
		return err
	}
	for _, m := range members {
		closed := m.crash()
		if closed == nil {
			continue
		}
		text := "crash of " + m.name
		if c.Disk == "lost" {
			text += ", disk lost"
		}
		w.startFault(&fault{text: text, crashed: m.name, end: func() {
			<-closed
			w.restart(m, c.Disk == "lost", c.NewAddress)
		}}, &c.Lasting)
	}
	return nil
}

// restart starts a member that is down, with an empty disk if lost, at a new address if
// moved.
func (w *world) restart(m *member, lost, moved bool) {
	if w.ctx.Err() != nil || w.member(m.name).current.Load() != nil { // a node with this name may have joined
		return
	}
	m.host.Restart()
	if moved {
		m.moves.Add(1)
	}
	var err error
	if lost {
		err = m.replaceDisk()
	}
	if err == nil {
		err = m.start()
	}
	if err != nil {
		w.failed.add(Check{Name: "restart", Verdict: check.Inconclusive, Message: fmt.Sprintf("node %s did not restart: %v", m.name, err)})
	}
}

// leave makes a node leave the cluster.
func (w *world) leave(l *scenario.Leave) error {
	members, err := w.resolve(l.Node)
	if err != nil {
		return err
	}
	m := members[0]
	incarnation := m.current.Load()
	if incarnation == nil {
		return fmt.Errorf("node %s is down", m.name)
	}
	m.away.Store(true)
	gone := make(chan struct{})
	w.event(history.Event{Kind: history.FaultBegin, Node: m.name, Incarnation: incarnation.number, Detail: m.name + " leaves"})
	w.client(func() {
		defer close(gone)
		if err := incarnation.node.Leave(w.ctx); err != nil {
			w.event(history.Event{Kind: history.FaultEnd, Node: m.name, Incarnation: incarnation.number, Detail: m.name + " leaves: " + err.Error()})
		}
		_ = m.close()
		w.event(history.Event{Kind: history.NodeStopped, Node: m.name, Incarnation: incarnation.number})
	})
	if l.For > 0 || l.ID != "" {
		w.startFault(&fault{text: m.name + " away", end: func() {
			<-gone
			m.away.Store(false)
			w.restart(m, false, l.NewAddress)
		}}, &l.Lasting)
	}
	return nil
}

// join starts a new node. If the name is taken, the node gets its own host.
func (w *world) join(a *scenario.Action) error {
	j := a.Join
	host := j.Node
	if w.member(j.Node) != nil {
		host = fmt.Sprintf("%s-%d", j.Node, len(w.list()))
	}
	m := w.newMember(j.Node, host, false)
	w.addMember(m)
	x := exchange{sent: time.Now(), node: j.Node}
	if err := m.start(); err != nil {
		return err
	}
	w.client(func() {
		answer := w.joined(m)
		answer.Node, answer.Took = j.Node, time.Since(x.sent)
		w.answers.set(j.ID, answer)
		w.answered(a, answer)
	})
	return nil
}

// joined waits until a node is a member or has been rejected.
func (w *world) joined(m *member) scenario.Answer {
	l := m.current.Load()
	ctx, cancel := context.WithTimeout(w.ctx, w.settleBound())
	defer cancel()
	ready := make(chan error, 1)
	w.run(func() { ready <- l.node.Ready(ctx) })
	var err error
	select {
	case err = <-ready:
	case err = <-l.errs:
		cancel()
		<-ready
	}
	if err == nil {
		return scenario.Answer{Status: 200}
	}
	m.away.Store(true)
	_ = m.close()
	if errors.Is(err, gossip.ErrNameTaken) {
		return scenario.Answer{Status: 409, Error: scenario.Failure{Type: "name_taken", Reason: err.Error()}}
	}
	return scenario.Answer{Status: 503, Error: scenario.Failure{Type: "not_joined", Reason: err.Error()}}
}

// transfer starts a transfer of the leadership. The returned function waits for its end.
// An error means that there is no leader.
func (w *world) transfer(t *scenario.Lead) (wait func() error, err error) {
	m := w.leader()
	if m == nil {
		return nil, errNoLeader
	}
	l := m.current.Load()
	if l == nil || m.name == t.Node {
		return func() error { return nil }, nil
	}
	to := t.Node
	if to == scenario.Any {
		to = ""
	}
	text := "leadership of " + m.name + " moves"
	w.event(history.Event{Kind: history.FaultBegin, Node: m.name, Incarnation: l.number, Detail: text})
	return func() error {
		err := l.node.TransferLeadership(w.ctx, to)
		if err != nil {
			text += ": " + err.Error()
		}
		w.event(history.Event{Kind: history.FaultEnd, Node: m.name, Incarnation: l.number, Detail: text})
		return err
	}, nil
}
