package player

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// agenda has the steps that have not started yet.
type agenda struct {
	timed minheap.Heap[int] // numbers of steps, once per execution
	after map[string][]int  // numbers of the steps after another one, by its id
	end   time.Duration     // of the last step or load, as far as that is known
}

func (p *Player) agenda() *agenda {
	a := &agenda{after: map[string][]int{}, end: load.End(p.script.file)}
	for i := range p.script.file.Steps {
		if before := p.script.file.Steps[i].After; before != "" {
			a.after[before] = append(a.after[before], i)
		} else {
			a.add(i, &p.script.file.Steps[i], 0)
		}
	}
	p.awaited.over = make(chan string, len(a.after))
	p.awaited.left = map[string]int{}
	for i := range p.script.file.Steps {
		if s := &p.script.file.Steps[i]; a.after[s.ID()] != nil {
			p.awaited.left[s.ID()] = 0
			// Between two occurrences of a repeated fault none is in force. So each also counts until
			// it has started, or else the steps after it would begin in the first gap.
			if s.Answered() || s.Times > 1 {
				p.awaited.left[s.ID()] = max(s.Times, 1)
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
		a.timed.Push(at, uint64(number), number)
		a.end = max(a.end, at+length)
	}
}

// awaited has the steps that others come after. The zero value has none.
type awaited struct {
	over chan string // ids of steps that have ended, with room for all

	mu   sync.Mutex
	left map[string]int // by id: requests without an answer, faults in force, and repetitions of faults to come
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
