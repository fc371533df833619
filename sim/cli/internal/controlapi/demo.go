package controlapi

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// demo runs the live page's demonstrations of the registration lag. A demonstration holds one node in the lag,
// creates a group with a limit of 1, and sends three searches to that group on that node.
//
// The server runs it, and not the page, because only the server can tell the demonstration's hold and groups from
// the user's. A page forgets them when it is reloaded, and does not know those of another tab.
type demo struct {
	api *server
	// turn holds a value while a request runs or releases a demonstration. Only that request may use changes.
	turn    chan struct{}
	changes demoChanges
	report  demoReports
}

// demoResult is what a demonstration that has succeeded has found. Its node is still held.
type demoResult struct {
	node  string
	burst BurstResult
	// onDefault is the number of the burst's 429s that the node has counted for the default group.
	onDefault uint64
	commands  [][2]any // see [demoReport.Commands]
}

// demoResponse is the response to a demonstration or a release. What these have found is in the status instead, where
// all tabs see it.
type demoResponse struct {
	Note string `json:"note,omitempty"` // set if the request has changed nothing
}

const (
	// demoPatience bounds a demonstration's wait for its turn, and for each state of the cluster that it needs.
	demoPatience = 20 * time.Second
	demoPoll     = 50 * time.Millisecond
)

// handler returns a handler that calls do while no other request uses the demonstration.
func (d *demo) handler(do func(*http.Request) (any, error)) http.Handler {
	return withJSON(func(r *http.Request, _ struct{}) (any, error) {
		select {
		case d.turn <- struct{}{}:
			defer func() { <-d.turn }()
			return do(r)
		case <-time.After(demoPatience):
			return nil, errors.New("an earlier demonstration or release is still waiting for the cluster: heal your faults, and try again")
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	})
}

func (d *demo) showLateLimit(r *http.Request) (any, error) { return d.show(r, true) }

func (d *demo) showUncounted(r *http.Request) (any, error) { return d.show(r, false) }

// show replaces the previous demonstration with a new one. asFirstLimit means that the new group's limit must be the
// only one in the cluster. If the demonstration fails, or its client disconnects, show undoes it.
func (d *demo) show(r *http.Request, asFirstLimit bool) (any, error) {
	// Check first, so that a demonstration that cannot start leaves the previous one as it is.
	if err := d.obstacle(d.api.Controller.Status(r.Context()), asFirstLimit); err != nil {
		return nil, err
	}
	if err := d.changes.undo(r); err != nil {
		return nil, err
	}
	d.report.publish(demoReport{Before: "A demonstration is running…"})
	result := &demoResult{}
	err := d.prepare(r, asFirstLimit, result)
	if err == nil {
		err = d.searchInLag(r, result)
	}
	if err != nil {
		err = errors.Join(err, d.changes.undo(r))
		d.report.publish(demoReport{})
		return nil, err
	}
	d.changes.shown = result
	d.report.publish(reportOf(result, asFirstLimit, d.changes.holdID))
	return demoResponse{}, nil
}

// prepare checks that the cluster allows the demonstration, and gives it an earlier limit if it needs one.
func (d *demo) prepare(r *http.Request, asFirstLimit bool, result *demoResult) error {
	isDecided := func(s *control.Status) bool { return d.obstacle(s, asFirstLimit) != nil || isSettled(s) }
	status, _ := awaitStatus(r.Context(), d.api.Controller, isDecided)
	if err := d.obstacle(status, asFirstLimit); err != nil {
		return err
	}
	if !isSettled(status) {
		return errUnsettled
	}

	// Behind this gate, the cluster's first limit is not enforced during the lag, so there would be no 429s.
	needsEarlierLimit := !asFirstLimit && d.api.Switches.Gate == wlm.GateListener && limitedGroups(status) == nil
	if !needsEarlierLimit {
		return nil
	}
	limit := Limit{Group: earlierGroup, NodeLimit: new(int64(1))}
	result.commands = append(result.commands, [2]any{"limit", limit})
	return d.changes.create(r, limit).wait()
}

// searchInLag holds a node, creates the group, and sends the burst once that node has published the group.
func (d *demo) searchInLag(r *http.Request, result *demoResult) error {
	before, settled := awaitStatus(r.Context(), d.api.Controller, isSettled)
	if !settled {
		return errUnsettled
	}
	node := nodeToHold(before)
	hold := control.Request{Node: node, Step: probe.ApplierPublished}
	limit := Limit{Group: demoGroup, NodeLimit: new(int64(1))}
	burst := Burst{Node: node, Group: demoGroup, User: "alice", Searches: 3, Takes: scenario.Duration(2 * time.Second)}
	result.node = node
	result.commands = append(result.commands, [2]any{"hold", hold}, [2]any{"limit", limit}, [2]any{"burst", burst})

	if err := d.changes.hold(r.Context(), hold); err != nil {
		return err
	}
	// The creation stays pending until the hold ends, unless it fails.
	creation := d.changes.create(r, limit)
	isDecided := func(s *control.Status) bool { return demoGroupOn(s, node) != nil || creation.hasFailed() }
	during, decided := awaitStatus(r.Context(), d.api.Controller, isDecided)
	if creation.hasFailed() {
		return creation.wait()
	}
	if !decided {
		return fmt.Errorf("node %s has not published the group", node)
	}
	if err := d.api.Controller.IdentifyDemoGroup(demoGroup, demoGroupOn(during, node).ID); err != nil {
		return err
	}

	response, err := d.api.sendBurst(r, burst, func(any) {})
	if err != nil {
		return err
	}
	result.burst = response.(BurstResponse).BurstResult
	responds := func(s *control.Status) bool { return s.Node(node).State != control.Unresponsive }
	after, _ := awaitStatus(r.Context(), d.api.Controller, responds)
	switch group := demoGroupOn(after, node); {
	case r.Context().Err() != nil:
		return r.Context().Err()
	case result.burst.Injected != "":
		return errInjected
	case result.burst.Failed+result.burst.Rejected > 0:
		return errors.New("a search has failed: " + result.burst.Failure)
	case group == nil || group.Throttled != nil:
		return errors.New("the lag ended before the searches did")
	}
	from, to := before.Node(node).DefaultThrottled, after.Node(node).DefaultThrottled
	if from != nil && to != nil && *to > *from {
		result.onDefault = *to - *from
	}
	return nil
}

// release ends the demonstration, if there is one. Before it deletes the group, it reads what the node has counted
// for that group.
func (d *demo) release(r *http.Request) (any, error) {
	if d.changes.isEmpty(r.Context()) {
		return demoResponse{Note: "There was nothing to release."}, nil
	}
	if err := d.changes.endHold(r); err != nil {
		return nil, err
	}

	text := "Released."
	if shown := d.changes.shown; shown != nil && shown.burst.Throttled > 0 {
		status, _ := awaitStatus(r.Context(), d.api.Controller, func(s *control.Status) bool {
			group := demoGroupOn(s, shown.node)
			return group == nil || group.Throttled != nil
		})
		if group := demoGroupOn(status, shown.node); group != nil && group.Throttled != nil {
			text += describeCount(shown, *group.Throttled)
		}
	}
	if err := d.changes.undo(r); err != nil {
		return nil, err
	}
	d.report.publish(demoReport{Before: text + describeMisplaced(d.api.Controller.Status(detached(r).Context()))})
	return demoResponse{}, nil
}
