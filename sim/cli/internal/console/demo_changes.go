package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/wlmsim/wlmsim/sim/internal/control"
	"github.com/wlmsim/wlmsim/sim/internal/load"
)

// A demonstration searches demoGroup. It creates earlierGroup if it needs the cluster to have a limit already.
const (
	demoGroup    = "wlmsim-demo"
	earlierGroup = "wlmsim-demo-earlier"
)

// DemoGroups returns the names of the groups that the live page's demonstrations create. If the cluster ends during
// a demonstration, its data directory still has those groups.
func DemoGroups() []string { return []string{demoGroup, earlierGroup} }

// demoChanges makes the changes of a [demo] to the cluster, and remembers them, so that it can undo these and no
// others. It is not safe for concurrent use.
type demoChanges struct {
	api       *server
	holdID    string      // "" if there is no hold to end
	creations []*creation // of the groups that are still to be deleted
	shown     *demoResult // nil unless the demonstration has succeeded
}

// creation is a request that creates a group. It can stay pending long after the request that has started it.
type creation struct {
	group string
	done  chan struct{}
	err   error // set before done is closed
}

func (c *creation) wait() error {
	<-c.done
	return c.err
}

func (c *creation) hasFailed() bool {
	select {
	case <-c.done:
		return c.err != nil
	default:
		return false
	}
}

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
	c := &creation{group: l.Group, done: make(chan struct{})}
	d.creations = append(d.creations, c)
	r = detached(r)
	go func() {
		defer close(c.done)
		if _, err := d.api.changeLimit(r, l); err != nil {
			c.err = fmt.Errorf("create group %q: %w", l.Group, err)
		}
	}()
	return c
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

// undo ends the hold and deletes the groups, even if the client of r has disconnected. After an error, another call
// deletes what is left.
func (d *demoChanges) undo(r *http.Request) error {
	d.shown = nil
	if err := d.endHold(r); err != nil {
		return err
	}
	for len(d.creations) > 0 {
		c := d.creations[0]
		// The error does not say whether the group exists, because a failed creation can have been committed.
		_ = c.wait()
		if err := d.deleteGroup(detached(r), c.group); err != nil {
			return fmt.Errorf("group %q may still exist, so click Release again later: %w", c.group, err)
		}
		d.creations = d.creations[1:]
	}
	return nil
}

// deleteGroup deletes a group if it exists.
func (d *demoChanges) deleteGroup(r *http.Request, name string) error {
	hasLeader := func(s *control.Status) bool { return s.Leader != "" && s.DefaultNode() != nil }
	status, ok := awaitStatus(r.Context(), d.api.Controller, hasLeader)
	if !ok {
		return errors.New("the cluster has no leader")
	}
	if _, unknown := status.Group(name); unknown != nil {
		return nil
	}
	reply := d.api.sender(r, status.DefaultNode())(load.Message{Method: http.MethodDelete, Path: groupsPath + "/" + name})
	if reply.Status != http.StatusOK && reply.Status != http.StatusNotFound {
		return errorOfReply(reply)
	}
	return nil
}
