package observer

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// change is an event that starts a new period (a row) in the report's timeline, such as a crash, a new
// limit or the start of a load.
type change struct {
	id       string // This is the id of the step that injected the fault, or "".
	text     string
	node     string        // This is the node that the text names, if it names only one, or "".
	note     string        // This follows the text if a request did not succeed, as in " (status 400)".
	from, to time.Duration // These are the start and end times, which are equal for an instant change.
	kind     changeKind
	verdict  bool // This is set if failure detection made the change, as when it removes a node.
	// request is set if a client sent the change. Such a change is instant, unless its response took at least
	// [pendingAfter]. It is then called pending, and lasts until its response.
	request bool
	fault   *Fault // This is set for a fault whose effect can end before its step; see [Observer.NoteEffectEnded].

	// endedAsSideEffect is set for a fault that ended as a side effect of another step: a hold whose node crashed or
	// left, or an outage whose node was replaced.
	endedAsSideEffect bool
}

// noResponseNote follows the text of a request in the timeline if the request ended without a response, as when
// its connection was reset.
const noResponseNote = " (no response)"

// pendingAfter is how long a request must take for the timeline to show it as pending. An update of
// a healthy cluster takes a few round trips.
const pendingAfter = 500 * time.Millisecond

func (c *change) isPending() bool { return c.request && c.to > c.from }

// reported returns the change as a result lists it, for a run that ended at the given time.
func (c *change) reported(end time.Duration) result.Change {
	one := result.Change{From: c.from.Seconds(), To: min(c.to, end).Seconds(), Description: c.text + c.note}
	if c.isPending() {
		one.To, one.PendingUntil = one.From, one.To
	}
	return one
}

type changeKind uint8

const (
	ofCluster   changeKind = iota // A fault is injected, or the configuration changes.
	ofLoad                        // A load starts or ends.
	ofRamp                        // A load enters the next stage of its ramp, such as "to 100/s for 10s".
	withinStage                   // Nothing happens, but a long rise or fall of a rate is split into rows.
)

// maxText is the number of characters after which the description of a change is truncated. Otherwise
// a partition that lists a hundred nodes would fill the timeline.
const maxText = 80

// forever stands in for the end time of something that has not ended, such as an active fault.
const forever = time.Duration(math.MaxInt64)

// changes lists the faults and configuration changes of a run, in order of their start times. It is
// safe for concurrent use.
type changes struct {
	mu  sync.Mutex
	all []change

	marks marks // This has the start and the end time of every change.
}

// add appends a change, with its text truncated to maxText characters. It returns the change's index,
// with which [changes.update] can set the end time later.
func (c *changes) add(one change) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if letters := []rune(one.text); len(letters) > maxText {
		one.text = string(letters[:maxText]) + "..."
	}
	c.all = append(c.all, one)
	c.marks.add(one.from)
	return len(c.all) - 1
}

// addVerdict records a decision of failure detection, such as "d1 removed". It drops the decision if
// the same text was already recorded since the last fault or configuration change, and less than
// quiet ago. Over a slow link, the same node can be removed every few seconds, which would flood the
// timeline.
func (c *changes) addVerdict(node, text string, at, quiet time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := len(c.all) - 1; i >= 0 && c.all[i].verdict && at-c.all[i].from < quiet; i-- {
		if c.all[i].text == text {
			return
		}
	}
	c.all = append(c.all, change{text: text, node: node, from: at, to: at, verdict: true})
	c.marks.add(at)
}

func (c *changes) update(index int, to time.Duration, note string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all[index].to = to
	c.marks.add(to)
	c.all[index].note = note
}

func (c *changes) list() []change {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}

// listByEffect is like [changes.list], but ends each fault at the time at which it lost its effect, even if its
// step went on; see [Observer.NoteEffectEnded].
func (c *changes) listByEffect() []change {
	all := c.list()
	for i, one := range all {
		if one.fault == nil {
			continue
		}
		if end := one.fault.effectEnd.Load(); end != nil {
			all[i].to, all[i].endedAsSideEffect = max(one.from, min(one.to, end.at)), end.isSideEffect
		}
	}
	return all
}

// recordChange adds an instant step that the backend has carried out, such as "lead", to the report's
// timeline.
func (o *Observer) recordChange(a *scenario.Action) {
	now, text := o.run.Now(), changeText(a)
	if a.Lead != nil {
		// Describe the step as a request, because the transfer may still fail, and the named node may be the
		// leader already.
		text = "request to make " + a.Lead.Node + " the leader"
		if a.Lead.Node == scenario.Any {
			text = "request for another leader"
		}
	}
	if !o.script.Explored {
		o.changes.add(change{text: text, from: now, to: now})
	}
}

// recordRequest adds a request that modifies the cluster, such as put_group, to the report's timeline.
// Read-only steps are ignored. The caller passes the HTTP status of the step's response to the
// returned function, which appends any status other than 200 to the timeline's entry.
func (o *Observer) recordRequest(a *scenario.Action) (responded func(status int)) {
	if a.GetGroups != nil || a.GetStats != nil || a.OpenPit != nil || a.End != nil || o.script.Explored {
		return func(int) {}
	}
	sent := o.run.Now()
	index := o.changes.add(change{text: changeText(a), from: sent, to: forever, request: true})
	return func(status int) {
		end, note := o.run.Now(), ""
		if end-sent < pendingAfter {
			end = sent
		}
		if status == 0 {
			note = noResponseNote
		} else if status != http.StatusOK {
			note = fmt.Sprintf(" (status %d)", status)
		}
		o.changes.update(index, end, note)
	}
}

// changeText describes a step for the timeline, as in "put_group batch node_limit=1".
func changeText(a *scenario.Action) string {
	text := actionText(a)
	if g := a.PutGroup; g != nil {
		for _, f := range throttlekey.Fields(g.NodeLimit, g.SharedLimit) {
			if f.Value == scenario.NoLimit {
				text += " " + f.Name + "=none"
			} else if f.Value != 0 {
				text += fmt.Sprintf(" %s=%d", f.Name, f.Value)
			}
		}
		if g.By != "" {
			text += " by=" + string(g.By)
		}
		if g.Queue != 0 {
			text += " queue=" + g.Queue.String()
		}
		if g.ResiliencyMode != "" {
			text += " resiliency_mode=" + string(g.ResiliencyMode)
		}
		// Name the resource limits only if the text names no other key. Such an update would otherwise seem to change
		// nothing.
		if text == actionText(a) {
			for _, resource := range slices.Sorted(maps.Keys(g.ResourceLimits)) {
				text += fmt.Sprintf(" %s=%v", resource, g.ResourceLimits[resource])
			}
		}
	}
	return text
}
