package controlapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// A demonstration searches demoGroup. It creates earlierGroup if it needs the cluster to have a limit already.
const (
	demoGroup    = "wlmsim-demo"
	earlierGroup = demoGroup + "-earlier"
)

// updatePatience bounds the wait for the creation or deletion of a group. It outlasts the default publish timeout,
// which such an update takes if the user holds a node other than the leader.
const updatePatience = time.Minute

var errUpdatePending = errors.New("an update is still waiting for the cluster: heal your faults")

// demoChanges makes the changes of a [demo] to the cluster, and remembers them, so that it can undo these and no
// others. It is not safe for concurrent use.
type demoChanges struct {
	api       *server
	holdID    string      // "" if there is no hold to end
	creations []*creation // these may still be pending
	shown     *demoResult // nil unless the demonstration has succeeded
}

// creation is a request that creates a group. It can stay pending long after the request that has started it.
type creation struct {
	done chan struct{}
	err  error // set before done is closed
}

func (c *creation) wait() error {
	select {
	case <-c.done:
		return c.err
	case <-time.After(updatePatience):
		return errUpdatePending
	}
}

func (c *creation) hasFailed() bool { return isClosed(c.done) && c.err != nil }

// detached returns a copy of r that does not end when its client disconnects.
func detached(r *http.Request) *http.Request { return r.Clone(context.WithoutCancel(r.Context())) }

func (d *demoChanges) hold(ctx context.Context, hold control.Request) error {
	status, err := d.api.Controller.Do(ctx, "hold", hold)
	if err != nil {
		return err
	}
	d.holdID = status.ID
	return nil
}

// create starts to create a group, with the credentials of r.
func (d *demoChanges) create(r *http.Request, l Limit) *creation {
	c := &creation{done: make(chan struct{})}
	d.creations = append(d.creations, c)
	r = detached(r)
	go func() {
		defer close(c.done)
		if err := d.api.createDemoGroup(r, l); err != nil {
			c.err = fmt.Errorf("create group %q: %w", l.Group, err)
		}
	}()
	return c
}

// createDemoGroup creates a group, and notes it as a demonstration's. The note comes first, so that the next start
// of up finds the group whenever this process is killed.
func (s *server) createDemoGroup(r *http.Request, l Limit) error {
	if err := s.Controller.ClaimDemoGroup(l.Group); err != nil {
		return err
	}
	l.mustBeNew = true
	response, _, err := s.setLimit(r, l)
	var created struct {
		ID string `json:"_id"`
	}
	if err == nil {
		err = json.Unmarshal(response, &created)
	}
	if err != nil {
		wasRefused := statusOf(err) == http.StatusBadRequest
		return errors.Join(err, s.Controller.DropDemoClaim(l.Group, wasRefused))
	}
	return s.Controller.IdentifyDemoGroup(l.Group, created.ID)
}

func (d *demoChanges) endHold(r *http.Request) error {
	if d.holdID == "" {
		return nil
	}
	_, err := d.api.Controller.Do(detached(r).Context(), "heal", control.Request{ID: d.holdID})
	d.holdID = ""
	if errors.As(err, new(control.InvalidError)) {
		return nil // The user has healed the hold, or killed its node. No later fault gets the same ID.
	}
	return err
}

// isEmpty reports whether there is nothing to undo, not even a group from an earlier start of up.
func (d *demoChanges) isEmpty(ctx context.Context) bool {
	return d.holdID == "" && d.creations == nil && d.api.Controller.Status(context.WithoutCancel(ctx)).DemoGroups() == nil
}

// undo ends the hold and deletes the groups, even if the client of r has disconnected. After an error, another call
// deletes what is left.
func (d *demoChanges) undo(r *http.Request) error {
	if err := d.endHold(r); err != nil {
		return err
	}
	if err := d.deleteGroups(detached(r)); err != nil {
		return fmt.Errorf("a group of the demonstration may still exist: %w; once that is resolved, click Release", err)
	}
	d.creations, d.shown = nil, nil
	return nil
}

// deleteGroups deletes each group that is noted as a demonstration's. That includes those of an earlier start of up.
func (d *demoChanges) deleteGroups(r *http.Request) error {
	for _, c := range d.creations {
		// Ignore any other error. A failed creation can have been committed, so only the cluster state can tell.
		if err := c.wait(); errors.Is(err, errUpdatePending) {
			return err
		}
	}
	if d.isEmpty(r.Context()) {
		return nil
	}

	hasLeader := func(s *control.Status) bool { return s.Leader != "" }
	status, ok := awaitStatus(r.Context(), d.api.Controller, hasLeader)
	if !ok {
		return errors.New("the cluster has no leader")
	}
	for _, name := range status.DemoGroups() {
		err := d.api.Controller.SendUpdate(r.Context(), func(node *control.NodeStatus, now *control.Status) error {
			// Look again, since the user may have replaced the group during a wait for the leader.
			if !slices.Contains(now.DemoGroups(), name) {
				return nil
			}
			return d.deleteGroup(r, node, name)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *demoChanges) deleteGroup(r *http.Request, via *control.NodeStatus, name string) error {
	ctx, cancel := context.WithTimeout(r.Context(), updatePatience)
	defer cancel()
	send := d.api.sender(r.WithContext(ctx), via)
	reply := send(load.Message{Method: http.MethodDelete, Path: groupsPath + "/" + url.PathEscape(name)})
	switch {
	case reply.Status == http.StatusOK || reply.Status == http.StatusNotFound:
		return nil
	case ctx.Err() != nil:
		return errUpdatePending
	}
	return errorOfReply(reply)
}
