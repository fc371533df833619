package limitersuite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	tick           = limiterjudge.MinHold  // tick separates the moments of a case.
	quiet          = grace + 10*tick       // After quiet, a limiter has no excuse for an earlier event.
	lag            = 3*tick + tick/2       // lag is the registration lag of an update that follows the word "lag".
	deadlineAfter  = 5 * tick              // deadlineAfter is the timeout of a search that has one.
	raceWindow     = 50 * time.Millisecond // Schedules vary for this long, so that a slow store's answers race too.
	maxPauseSteps  = 20_000                // A long pause ends early after this many steps of a limiter's tickers.
	maxRepeatSteps = 100_000               // The repetitions of a moment end early after this many steps.
	maxPollSteps   = 20_000                // A moment is repeated less often if its waiters could take more steps in a second.

	usualUser = "alice"
	anonymous = "nobody" // The searches of this user have no principal.
)

// driver plays one schedule of a case against a new plugin, in the body of interleave.Test. It calls the plugin as a
// node does: it publishes each cluster state and then notifies the listeners, and it calls Acquire with the bucket
// and the limit of the state that a search has read.
type driver struct {
	ledger
	t         testing.TB
	scheduler gotest.Scheduler
	suite     *suite

	limiter   wlm.Limiter
	stop      context.CancelFunc // stop ends the plugin's context.
	latest    *cluster.State     // latest includes the updates that are not published yet.
	queue     chan *stateUpdate
	published atomic.Pointer[stateUpdate]
	lagNext   bool
	draining  atomic.Bool // While draining is set, a search ends as soon as it can.

	hurried bool // See tickers.go.
	// See wakeup.go for these three.
	noted, toProbe forgottenWaiters
	idleWaiter     *idleWaiter
}

func newDriver(t testing.TB, s *suite) *driver {
	d := &driver{t: t, scheduler: t.(gotest.Scheduler), suite: s, latest: s.firstState}
	d.began, d.habits, d.holdsBack = time.Now(), s.habits, s.HoldsBack
	return d
}

// play plays a case and its ending, and fails the schedule if a rule was broken.
func (d *driver) play(c testCase) {
	before, racing := c.moments(), []string(nil)
	if i := slices.Index(before, raceMoment); i >= 0 {
		before, racing = before[:i], before[i+1:]
	}
	interleave.Setup(func() {
		before = d.applyFirstUpdates(before)
		d.start()
		d.playMoments(before, tick)
	})
	window := raceWindow
	if d.holdsBack && d.queueTimeout > 0 { // Leave time to look for a lost wake-up.
		window = min(window, max(d.queueTimeout/4, tick))
	}
	d.playMoments(racing, window)
	if !c.racesAtStop() {
		d.scheduler.KeepOrder()
	}
	interleave.Setup(d.finish)

	untimed := d.scheduler.ClockRanEarly()
	if untimed {
		d.suite.untimed = true
	} else {
		d.noteForgottenWaiter()
	}
	d.judge(untimed)
	if d.broken != nil {
		d.t.FailNow()
	}
	if len(d.calls) > 50 { // The check for leaked goroutines waits for only 100 timers.
		d.stop()
		interleave.Setup(func() { d.wait(time.Hour) })
	}
}

// applyFirstUpdates applies the updates with which the moments begin, and returns the other moments.
func (d *driver) applyFirstUpdates(moments []string) []string {
	for ; len(moments) > 0 && !strings.ContainsAny(moments[0], "+*"); moments = moments[1:] {
		verb, arg, _ := strings.Cut(moments[0], ":")
		command := d.command(verb, arg)
		if command == nil {
			break
		}
		d.apply(command)
	}
	return moments
}

func (d *driver) playMoments(moments []string, gap time.Duration) {
	for _, moment := range moments {
		words, times := parseMoment(moment)
		lastStep := d.scheduler.Steps() + maxRepeatSteps
		most := 1 + maxPollSteps/max(d.pollSteps, 1)
		for played := range times {
			if played == most || d.isPast(lastStep) {
				d.suite.shortestSeries = min(played, cmp.Or(d.suite.shortestSeries, played))
				break
			}
			d.moment(words, gap)
		}
	}
}

// start starts the plugin, and a goroutine that publishes each state and then notifies the listeners.
func (d *driver) start() {
	ctx, stop := context.WithCancel(d.t.Context())
	plugin := d.suite.Plugin(ctx, "m1")
	if plugin.Limiter == nil {
		d.misuse = errors.New("the plugin has no Limiter")
	} else {
		d.misuse = plugin.Validate()
	}
	if d.misuse != nil {
		d.t.FailNow()
	}
	queue := make(chan *stateUpdate, 100)
	d.limiter, d.stop, d.queue = plugin.Limiter, stop, queue
	d.t.Cleanup(func() { close(queue) })
	go func() {
		prev := cluster.Empty()
		for u := range queue {
			u.published = d.now()
			d.published.Store(u)
			if u.lags {
				time.Sleep(lag)
			}
			for _, l := range plugin.Listeners {
				if err := l.Change(prev, u.state); err != nil {
					u.err = fmt.Errorf("listener %q returned an error: %w", l.Name, err)
				}
			}
			u.notified = d.now()
			prev = u.state
		}
	}()
	what := "the node starts"
	if _, limit := bucketOf(d.latest, "g", usualUser); limit > 0 {
		what += fmt.Sprint(", and group g has node_limit ", limit)
	}
	first := d.enqueue(what)
	time.Sleep(tick)
	d.pause(time.Minute, first.isNotified)
}

func (d *driver) enqueue(what string) *stateUpdate {
	u := &stateUpdate{what: what, state: d.latest, lags: d.lagNext}
	if len(d.updates) > 0 {
		u.prev = d.updates[len(d.updates)-1]
	}
	d.updates, d.lagNext = append(d.updates, u), false
	d.queue <- u
	return u
}

// moment waits as its words say, starts their actions together, and then lets some time pass.
func (d *driver) moment(words []string, then time.Duration) {
	if slices.Contains(words, "timer") { // The moment is that of the limiter's next timer.
		time.Sleep(d.scheduler.NextTimer())
	}
	if slices.Contains(words, "slow_timer") {
		d.awaitSlowTimer()
	}
	oldest := d.pick(waiting, "")
	if slices.Contains(words, "timeout") && oldest != nil { // The moment is that of the oldest waiter's timeout.
		d.awaitMoment(oldest.sent + d.queueTimeout - time.Since(d.began))
	}
	for _, word := range words {
		d.act(word)
	}
	d.sleep(then)
}

// act starts the action of one word. An action that does not apply, such as "end" without a search, does nothing.
func (d *driver) act(word string) {
	verb, arg, _ := strings.Cut(word, ":")
	current := d.published.Load()
	switch verb {
	case "search", "cancelled", "deadline": // The context of the last two has ended, or ends soon.
		d.search(verb, "g", arg, nil)
	case "other": // The search belongs to a second group.
		d.search(verb, "h", arg, nil)
	case "stale": // The search has read the state before the latest update.
		d.search(verb, "g", arg, cmp.Or(current.prev, current))
	case "end":
		if c := d.pick(running, arg); c != nil {
			c.picked = true
			close(c.end)
		}
	case "cancel":
		d.cancel(d.pick(waiting, arg))
	case "abort":
		d.cancel(d.pick(running, arg))
	case "wait":
		length, _ := time.ParseDuration(arg) // [testCase.validate] has checked it.
		d.wait(length)
	case "lag": // The listeners learn of the next update only after three more moments.
		d.lagNext = true
	case "crash":
		// The plugin's timers must see that the contexts have ended, but its goroutines get no turn to clean up.
		d.stop()
		for _, c := range d.calls {
			c.lost = true
			c.cancel()
		}
		d.scheduler.Crash()
		d.crashed = d.now()
		d.start()
	case "timer", "slow_timer", "timeout", raceMoment: // These only say when the moment is.
	default:
		if d.apply(d.command(verb, arg)) {
			d.enqueue(describeUpdate(verb, arg))
		}
	}
}

// wait sleeps for the given time, or until it has taken too many steps.
func (d *driver) wait(length time.Duration) {
	if d.hurried {
		d.sleep(length)
		return
	}
	d.pause(length, func() bool { return false })
}

// pause is like [driver.wait], but also ends when done reports true.
func (d *driver) pause(length time.Duration, done func() bool) {
	d.pauseUntilStep(d.scheduler.Steps()+maxPauseSteps, length, done)
}

// pauseUntilStep is like [driver.pause], and returns how long it slept. Each of its naps is four times as long as the
// one before, so it can take four times the steps that it was given.
func (d *driver) pauseUntilStep(lastStep int, length time.Duration, done func() bool) time.Duration {
	began := time.Now()
	for nap := tick; time.Since(began) < length && !done(); nap *= 4 {
		if nap > 4*grace && d.isPast(lastStep) {
			break
		}
		d.sleep(min(nap, length-time.Since(began)))
	}
	return time.Since(began)
}

// isPast reports whether the schedule has passed a step. The caller then shortens a pause, which the suite notes.
func (d *driver) isPast(step int) bool {
	past := d.scheduler.Steps() > step
	if past {
		d.suite.shortened++
	}
	return past
}
