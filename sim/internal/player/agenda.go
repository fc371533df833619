package player

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// agenda holds the scenario's steps that have not started yet. It identifies a step by its index in
// the file's list of steps.
type agenda struct {
	// timed holds the indices of the steps whose start time is known, earliest first. A repeated step has one
	// entry for each repetition.
	timed minheap.Heap[int]
	// after maps an ID to the indices of the steps that are written with "after: ID". They move to timed when the
	// step with that ID ends.
	after map[string][]int
	// end is the time at which the last load or the last step scheduled so far will end.
	end time.Duration
	// started counts, by index, the repetitions of each step that have started without an error.
	started []int
	// timetable has the faults and "end" steps among timed, for the goroutines that end faults.
	timetable *timetable
}

func (p *Player) planSteps() {
	p.agenda = agenda{
		after:     map[string][]int{},
		end:       load.End(p.script.File),
		started:   make([]int, len(p.script.File.Steps)),
		timetable: &p.timetable,
	}
	a := &p.agenda
	for i := range p.script.File.Steps {
		if before := p.script.File.Steps[i].After; before != "" {
			a.after[before] = append(a.after[before], i)
		} else {
			a.add(i, &p.script.File.Steps[i], 0)
		}
	}

	// Track the end of each step that another step waits for with "after".
	p.awaited.over = make(chan string, len(a.after))
	p.awaited.left = map[string]int{}
	for i := range p.script.File.Steps {
		if s := &p.script.File.Steps[i]; a.after[s.ID()] != nil {
			p.awaited.left[s.ID()] = 0
			// A step has ended when its count in awaited.left drops to 0. A request counts until its
			// response arrives. A repeated fault counts each repetition that has yet to start;
			// otherwise the count would drop to 0 between the first two repetitions, and the steps
			// that wait for the fault would start too early.
			if s.Answered() || s.Times > 1 {
				p.awaited.left[s.ID()] = max(s.Times, 1)
			}
		}
	}

	p.plannedEnd.Store(int64(a.end))
}

// scheduleAfter schedules the steps that wait for the step with the given ID, which has just ended. If one of them
// is an "end" step for a fault that the player has already lifted (see [Player.liftFaults]), it is reported as
// inconclusive instead. The file meant that fault to last until this step, but it ended earlier.
func (p *Player) scheduleAfter(id string) {
	a := &p.agenda
	// Read the clock only once. The wall clock moves on, and steps with the same "at" must get the same time.
	endedAt := p.Now()
	for _, number := range a.after[id] {
		s := &p.script.File.Steps[number]
		if s.End != nil && slices.ContainsFunc(p.lifted, func(f *Fault) bool { return f.isEndedBy(s.End) }) {
			p.Observer.StepFailed(&s.Action, fmt.Errorf("the step never started: it waits for %s, "+
				"which has not ended during the fault; end %s at a fixed time", id, s.End.Of))
			continue
		}
		a.add(number, s, endedAt)
	}
	delete(a.after, id)
	p.plannedEnd.Store(int64(a.end))
}

// awaitsResponse reports whether some step waits, with "after", for a request step whose repetitions have all been
// sent. The waiting step can still start, once the responses have arrived.
func (p *Player) awaitsResponse() bool {
	for number, started := range p.agenda.started {
		s := &p.script.File.Steps[number]
		if s.Answered() && started == max(s.Times, 1) && p.agenda.after[s.ID()] != nil {
			return true
		}
	}
	return false
}

// add schedules a step, once for each of its repetitions. The step's "at" time is relative to begin,
// which is 0 or, for a step with "after: ID", the time at which step ID ended.
func (a *agenda) add(number int, s *scenario.Step, begin time.Duration) {
	length := time.Duration(0)
	if l := s.Lasting(); l != nil {
		length = time.Duration(l.For)
	}
	for k := range max(s.Times, 1) {
		at := begin + time.Duration(s.At) + time.Duration(k)*time.Duration(s.Every)
		a.timed.Push(at, uint64(number), number)
		a.timetable.plan(at, &s.Action)
		a.end = max(a.end, at+length)
	}
}

// awaited detects the end of each step that another step waits for with "after: ID". The zero value
// tracks no steps.
type awaited struct {
	// over receives the id of each awaited step when that step ends. Its buffer holds all the ids, so a send never
	// blocks.
	over chan string

	mu sync.Mutex
	// left counts, by step id, what must still finish before the step has ended: requests without a response,
	// active faults, and repetitions of a fault that have yet to start.
	left map[string]int
}

// faultBegan counts one more active fault of the step with the given id. A step can inject a fault on
// several nodes, and the steps that wait for it start only when all those faults have ended.
func (a *awaited) faultBegan(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.left[id]; known {
		a.left[id]++
	}
}

// forget stops tracking a step, so that the steps which wait for it never start.
func (a *awaited) forget(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.left, id)
}

// ended records that one request or fault of the step with the given id has finished. If nothing else
// of that step is unfinished, it tells [Player.Play] to start the steps that wait for it.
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
