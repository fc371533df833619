package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// pause is what the controller keeps of a paused member, which cannot respond.
type pause struct {
	resume func()
	report *Report // the member's last report before the pause
	calls  []Call  // the calls to make when the pause ends; accessed only on the goroutine of [Controller.runJobs]
}

// pauseNodes executes the command pause, which corresponds to a scenario's pause step.
func (c *Controller) pauseNodes(r Request) (string, error) {
	members, err := c.resolve(r.Node)
	if err != nil {
		return "", err
	}
	targets := slices.DeleteFunc(running(members), func(m *member) bool { return m.paused.Load() != nil })
	if len(targets) == 0 {
		return "", fmt.Errorf("cannot pause %s: down, or paused already", r.Node)
	}
	notice := c.Status(c.ctx).NoticeOfPause(namesOf(targets)...)
	var faults []*Fault
	for _, m := range targets {
		faults = append(faults, &Fault{
			Description: "pause " + m.Name, Notice: notice, inWords: "a pause that freezes " + m.Name, on: m,
		})
	}
	id, err := c.beginFaults(faults, r.For, func() (err error) {
		for _, m := range targets {
			err = errors.Join(err, c.pauseMember(m))
		}
		return err
	})
	if err == nil && len(targets) < len(members) {
		err = warning("some nodes were down, or paused already")
	}
	return id, err
}

func (c *Controller) pauseMember(m *member) error {
	ctx, cancel := context.WithTimeout(c.ctx, callTimeout)
	defer cancel()
	instance := m.life.Load().Instance
	report, err := instance.Call(ctx, Call{})
	if err != nil {
		return fmt.Errorf("pause node %s: %w", m.Name, err)
	}
	resume, err := instance.Pause()
	if err != nil {
		return fmt.Errorf("pause node %s: %w", m.Name, err)
	}
	m.paused.Store(&pause{resume: resume, report: report})
	return nil
}

// resumeMember ends the pause of a member, if it has one, and makes the calls that it has missed. If the member is
// already marked as down, it is about to be killed, so it is not resumed.
func (c *Controller) resumeMember(m *member) {
	p := m.paused.Swap(nil)
	if p == nil || m.life.Load().state != Running {
		return
	}
	p.resume()
	for _, call := range p.calls {
		if err := c.callAll([]*member{m}, func(*member) Call { return call }); err != nil {
			c.logf("node %s has missed a change of faults during its pause: %v", m.Name, err)
		}
	}
}
