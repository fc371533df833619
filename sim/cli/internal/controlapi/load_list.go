package controlapi

import (
	"slices"
	"sync"
)

// maxEndedLoads is how many loads stay in a [loadList] after their end.
const maxEndedLoads = 20

// These are the states of a [loadReport].
const (
	loadRunning  = "running"
	loadStopping = "stopping" // Its client has disconnected, and it waits for its last searches.
	loadStopped  = "stopped"
	loadEnded    = "ended" // Its time is over.
)

// loadReport is what the live page shows of a load that a client has started.
type loadReport struct {
	Name  string `json:"name"`
	State string `json:"state"`
	Final bool   `json:"final,omitzero"` // true once the counts no longer change
	Concluded

	result LoadResult
}

func newLoadReport(state string, run *loadRun) loadReport {
	r := run.result()
	return loadReport{
		Name: r.Name, State: state, Final: state == loadStopped || state == loadEnded,
		Concluded: run.conclude(r, state == loadEnded), result: r,
	}
}

// loadList has the loads that clients have started, the newest first, and keeps the final totals of those that have
// ended. A client stops its load by disconnecting, so the response cannot bring it those totals. It is safe for
// concurrent use.
type loadList struct {
	mu    sync.Mutex
	loads []listedLoad
}

// listedLoad has run and stopped while the load runs, and afterwards only final.
type listedLoad struct {
	run     *loadRun
	stopped <-chan struct{} // closed when the client has disconnected
	final   loadReport
}

// add lists a load. The caller must call finish when the load's last search has ended.
func (l *loadList) add(run *loadRun, stopped <-chan struct{}) (finish func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loads = slices.Insert(l.loads, 0, listedLoad{run: run, stopped: stopped})
	return func() {
		state := loadEnded
		if isClosed(stopped) {
			state = loadStopped
		}
		l.finish(run, newLoadReport(state, run))
	}
}

func (l *loadList) finish(run *loadRun, final loadReport) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var kept []listedLoad
	ended := 1
	for _, load := range l.loads {
		switch {
		case load.run == run:
			load = listedLoad{final: final}
		case load.run != nil:
		case ended == maxEndedLoads:
			continue
		default:
			ended++
		}
		kept = append(kept, load)
	}
	l.loads = kept
}

func (l *loadList) reports() []loadReport {
	l.mu.Lock()
	loads := slices.Clone(l.loads)
	l.mu.Unlock()

	reports := []loadReport{}
	for _, load := range loads {
		switch {
		case load.run == nil:
			reports = append(reports, load.final)
		case isClosed(load.stopped):
			reports = append(reports, newLoadReport(loadStopping, load.run))
		default:
			reports = append(reports, newLoadReport(loadRunning, load.run))
		}
	}
	return reports
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
