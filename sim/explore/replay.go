package explore

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// replay executes a schedule, and then continues without preemptions.
type replay struct {
	*program
	steps []move
	// wrong is wrapped by the error if the schedule does not fit: [ErrUsage] for a schedule
	// from the user, [errDiverged] for an executed one.
	wrong error
}

// choose implements [chooser].
func (r *replay) choose(step int, ready uint64, last int) (move, error) {
	if step >= len(r.steps) {
		return onward(ready, last), nil
	}
	next := r.steps[step]
	if ready&(1<<next.thread) == 0 {
		var names Schedule
		for ; ready != 0; ready &= ready - 1 {
			names = append(names, r.threads[first(ready)])
		}
		return move{}, r.misfit("thread %s cannot take step %d: it has ended or is waiting; ready threads: %v", r.threads[next.thread], step+1, names)
	}
	return next, nil
}

// missed implements [chooser].
func (r *replay) missed(step int, stop *operation) error {
	return r.misfit("in step %d, thread %s does not reach a lock or atomic at %s", step+1, r.threads[stop.thread], stop.position())
}

// checkEnd returns an error if all threads ended before the schedule did.
func (r *replay) checkEnd(taken int) error {
	if taken < len(r.steps) {
		return r.misfit("it has %d steps, but all threads have ended after %d", len(r.steps), taken)
	}
	return nil
}

func (r *replay) misfit(format string, args ...any) error {
	return fmt.Errorf("%w: the schedule does not fit this scenario and code: %s; "+
		"if either has changed, or release e61ace6 printed the schedule, explore without it to get a new one", r.wrong, fmt.Sprintf(format, args...))
}

// looseReplay executes the schedule of a similar file. It skips steps of threads that
// are not ready, and then continues without preemptions.
type looseReplay struct{ steps []move }

// choose implements [chooser].
func (f *looseReplay) choose(_ int, ready uint64, last int) (move, error) {
	for len(f.steps) > 0 {
		next := f.steps[0]
		f.steps = f.steps[1:]
		if ready&(1<<next.thread) != 0 {
			return next, nil
		}
	}
	return onward(ready, last), nil
}

// missed implements [chooser].
func (*looseReplay) missed(int, *operation) error { return nil }

// position returns FILE:LINE, with #N from the second operation there.
func (o *operation) position() string {
	if o.nth > 1 {
		return o.site + "#" + strconv.Itoa(o.nth)
	}
	return o.site
}

// schedule converts moves to a schedule.
func (p *program) schedule(moves []move) Schedule {
	s := make(Schedule, len(moves))
	for i, m := range moves {
		s[i] = p.threads[m.thread]
		switch {
		case m.stop == nil:
		case m.stop.thread == int(m.thread):
			s[i] += "@" + m.stop.position()
		default:
			s[i] += "@" + p.threads[m.stop.thread] + ":" + m.stop.position()
		}
	}
	return s
}

// parseMove converts an element of a schedule to a move.
func (p *program) parseMove(step string) (move, error) {
	e, ok := parseEntry(step)
	if !ok || e.count != "" {
		e = entry{thread: step}
	}
	stopped := cmp.Or(e.woken, e.thread)
	for _, name := range []string{e.thread, stopped} {
		if !slices.Contains(p.threads, name) {
			return move{}, fmt.Errorf("unknown thread %q: want one of %v", name, p.threads)
		}
	}
	m := move{thread: uint8(p.index[e.thread])}
	if e.site != "" {
		m.stop = &operation{thread: p.index[stopped], site: e.site, nth: e.nth}
	}
	return m, nil
}
