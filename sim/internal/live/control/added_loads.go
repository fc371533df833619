package control

import (
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// maxAddedLoads is how many loads the clients of the control API may run at once. A browser opens at most six
// connections to a server, and each load that it runs occupies one.
const maxAddedLoads = 4

// addedLoads lists the loads that clients of the control API are running. Unlike the loads of a scenario, they
// come and go. It is safe for concurrent use.
type addedLoads struct {
	mu      sync.Mutex
	lastID  int
	running []addedLoad // oldest first
}

type addedLoad struct {
	name  string
	tally *load.Tally
}

// add registers a load under a new name, such as "ctl-1". It never uses a name twice, nor the name of a load in
// ofScenario. The history subtracts the earlier totals of the same name, so a reused name would give wrong counts.
func (a *addedLoads) add(tally *load.Tally, ofScenario []Totals) (name string, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.running) == maxAddedLoads {
		return "", fmt.Errorf("at most %d loads can run at once: stop one where it was started, or wait for its end",
			maxAddedLoads)
	}
	for name == "" || hasLoad(ofScenario, name) {
		a.lastID++
		name = "ctl-" + strconv.Itoa(a.lastID)
	}
	a.running = append(a.running, addedLoad{name, tally})
	return name, nil
}

func (a *addedLoads) remove(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running = slices.DeleteFunc(a.running, func(l addedLoad) bool { return l.name == name })
}

func (a *addedLoads) totals() (all []Totals) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, l := range a.running {
		all = append(all, TotalsOf(l.name, l.tally))
	}
	return all
}

func hasLoad(loads []Totals, name string) bool {
	return slices.ContainsFunc(loads, func(t Totals) bool { return t.Name == name })
}

// AddLoad gives a load a name, and shows it in the status, the history and the log until end is called. It fails if
// too many loads are running.
func (c *Controller) AddLoad(description string, tally *load.Tally) (name string, end func(), err error) {
	name, err = c.added.add(tally, (*c.loads.Load())())
	if err != nil {
		return "", nil, err
	}
	started := LoadStarted(name, description)
	c.history.mark(started)
	c.logf("%s", started)

	return name, func() {
		// Remove the load from the status before recording its final totals. Otherwise a later sample could still
		// find the load in the status, and count all its searches again.
		c.added.remove(name)
		final := TotalsOf(name, tally)
		c.history.endLoad(final)
		c.logf("load %q ended: %v", name, final.Searches)
	}, nil
}

// LoadStarted returns the event with which the history and the log announce an added load.
func LoadStarted(name, description string) string {
	return fmt.Sprintf("load %q started: %s", name, description)
}

// SharedSlots returns the semaphore that bounds the requests in flight of all loads that send without waiting for
// responses; see [Controller.ShowSlots]. If no scenario has supplied one, the first call creates it with the
// capacity count.
func (c *Controller) SharedSlots(count int) chan struct{} {
	c.slots.CompareAndSwap(nil, new(make(chan struct{}, count)))
	return *c.slots.Load()
}
