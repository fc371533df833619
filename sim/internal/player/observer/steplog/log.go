package steplog

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Log collects the results of a run's steps. It is safe for concurrent use. The methods of a nil Log do nothing.
type Log struct {
	// Roles has the roles of each user of the scenario. It must not change after the first event.
	Roles map[string][]string

	mu   sync.Mutex
	zero time.Time // when [Log.Start] started the scenario's clock; zero while the cluster starts
	// lastPosition is the last position in the table that was given to a step, or to the start or end of a lag.
	// Many rows have the same time, so the table is sorted by these positions instead.
	lastPosition int
	healing      bool

	steps    []*step // in the order of their first starts
	byAction map[*scenario.Action]*step
	byFault  map[*scenario.Lasting]*step
	bySearch map[string]*step // by the search's ID

	searches map[string]*search // in flight, by their names in events
	nodes    *nodestate.Tracker
	holders  holders
	lags     lags

	// resends has what [Log.Resent] was told, until [Log.Responded] reports the response.
	resends []resentRequest

	injections []*Injection    // the injected faults that are still in force
	putGroups  map[string]bool // by name; true if the latest step that wrote the group was a put_group
}

// moment is a time since [Log.Start], and a position in the table of steps.
type moment struct {
	at       time.Duration
	position int
}

// step is what is known of one step, over all its repetitions.
type step struct {
	moment
	action *scenario.Action // nil for a call of a Go test that has no equivalent step in a scenario file
	call   string           // description of such a call
	starts int

	inFlight int // requests without a response
	tallies  tallies
	// answered has the searches whose last event has been observed, until [Log.Searched] reports their responses.
	answered []*search
	// miscounts has a [MiscountSubject] for each node and group where a 429 of this step was not counted in the
	// group's total_throttled.
	miscounts []string
	// needlessDenials counts the times that a plugin's limiter has denied a free permit to this step.
	needlessDenials int

	faults faults
}

// namedGroup returns the group that a search step asks for, or "".
func (s *step) namedGroup() string {
	if s.action == nil || s.action.Search == nil {
		return ""
	}
	return s.action.Search.Group
}

// New returns an empty log.
func New() *Log {
	l := &Log{
		byAction:  map[*scenario.Action]*step{},
		byFault:   map[*scenario.Lasting]*step{},
		bySearch:  map[string]*step{},
		searches:  map[string]*search{},
		nodes:     nodestate.New(nil),
		lags:      newLags(),
		putGroups: map[string]bool{},
	}
	l.holders = holders{nodes: l.nodes, nameOf: l.holderLocked, waiting: map[sharedRequest][]seenPermit{}}
	return l
}

// update makes a change under the lock, unless the log is nil.
func (l *Log) update(change func()) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
}

// Start records the current time as the moment from which the scenario's times count.
func (l *Log) Start() { l.update(func() { l.zero = time.Now() }) }

// nowLocked returns the time since [Log.Start], with the next position in the table of steps.
func (l *Log) nowLocked() moment {
	l.lastPosition++
	if l.zero.IsZero() {
		return moment{0, l.lastPosition}
	}
	return moment{time.Since(l.zero), l.lastPosition}
}

// Started records that a step, or a repetition of it, is about to start. at is when it was due.
func (l *Log) Started(a *scenario.Action, at time.Duration) {
	l.update(func() {
		s := l.byAction[a]
		if s == nil {
			s = &step{moment: moment{at, l.nowLocked().position}, action: a}
			l.addLocked(s)
		}
		s.starts++
		if a.PutGroup != nil {
			l.putGroups[a.PutGroup.Name] = true
		} else if a.DeleteGroup != nil {
			delete(l.putGroups, a.DeleteGroup.Name)
		}
		if a.Request() != nil || a.Join != nil || a.Lead != nil {
			s.inFlight++
		}
	})
}

func (l *Log) addLocked(s *step) {
	l.steps = append(l.steps, s)
	l.byAction[s.action] = s
	if fault := s.action.Lasting(); fault != nil {
		l.byFault[fault] = s
	}
	if search := s.action.Search; search != nil {
		l.bySearch[search.ID] = s
	}
}

// Impossible records that a step, or a repetition of it, could not be carried out after its call of [Log.Started].
func (l *Log) Impossible(a *scenario.Action, why error) {
	l.update(func() {
		s := l.byAction[a]
		s.inFlight--
		s.tallies.add(repetition{status: notStarted, at: l.nowLocked().at, detail: why.Error()})
	})
}

// Transferred records the end of a transfer of the leadership. failure is "" if it succeeded.
func (l *Log) Transferred(a *scenario.Action, began time.Duration, failure string) {
	status := "done"
	if failure != "" {
		status = "failed: " + failure
	}
	l.update(func() {
		if s := l.byAction[a]; s != nil {
			s.inFlight--
			s.tallies.add(repetition{status: status, at: began})
		}
	})
}

// Called adds a row without a result for a call of a Go test, such as "hold applier.published on d1".
func (l *Log) Called(description string) {
	l.update(func() { l.steps = append(l.steps, &step{moment: l.nowLocked(), call: description}) })
}
