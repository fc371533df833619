package control

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Request has the arguments of a command. Each field has the same meaning as the corresponding key of a scenario's
// step.
type Request struct {
	Node    string            `json:"node,omitzero"`  // a node's name, "leader", "all" or "owner of GROUP"
	Sides   [][]string        `json:"sides,omitzero"` // node names, "leader" or "rest"; if there is one side, the rest is the other
	OneWay  bool              `json:"one_way,omitzero"`
	Latency scenario.Range    `json:"latency,omitzero"`
	Step    probe.Step        `json:"step,omitzero"`
	Group   string            `json:"group,omitzero"` // name, not ID
	For     scenario.Duration `json:"for,omitzero"`   // 0: until a command ends the fault
	ID      string            `json:"id,omitzero"`    // the ID of the fault to heal, or "" for all faults
}

// ErrFaultsDisabled is returned by [Controller.Do] unless faults are allowed.
var ErrFaultsDisabled = errors.New("faults are disabled: start the cluster with wlmsim up --allow-faults")

// InvalidError reports a request that is wrong in itself, such as one that names an unknown node. A valid request
// that cannot be executed now, such as pausing a node that is down, gets another error.
type InvalidError string

func (e InvalidError) Error() string { return string(e) }

// Invalid formats an [InvalidError].
func Invalid(format string, args ...any) error { return InvalidError(fmt.Sprintf(format, args...)) }

// IncompleteError reports a valid command that was executed, but did not achieve its purpose.
type IncompleteError string

func (e IncompleteError) Error() string { return string(e) }

func incomplete(format string, args ...any) error {
	return IncompleteError(fmt.Sprintf(format, args...))
}

// warning is returned by a command that has succeeded, but may have done less than the user expects.
type warning string

func (w warning) Error() string { return string(w) }

// command is one command of the control API, such as "kill". run returns the ID of a new fault, if there is one.
// For "start", it returns the node to wait for instead.
type command struct {
	name               string
	required, optional []string // the JSON names of fields of a Request
	run                func(*Controller, Request) (id string, err error)
}

var commands = []command{
	{"stop", []string{"node"}, []string{"for"}, (*Controller).stopNodes},
	{"kill", []string{"node"}, []string{"for"}, (*Controller).killNodes},
	{"start", []string{"node"}, nil, (*Controller).startNodes},
	{"pause", []string{"node"}, []string{"for"}, (*Controller).pauseNodes},
	{"partition", []string{"sides"}, []string{"one_way", "for"}, (*Controller).changeLinks},
	{"slow", []string{"sides", "latency"}, []string{"one_way", "for"}, (*Controller).changeLinks},
	{"hold", []string{"node", "step"}, []string{"group", "for"}, (*Controller).holdStep},
	{"heal", nil, []string{"id"}, (*Controller).heal},
}

// Commands returns the names that [Controller.Do] accepts.
func Commands() (names []string) {
	for _, c := range commands {
		names = append(names, c.name)
	}
	return names
}

// Check returns an error if the command is unknown, or if the request lacks a field that the command needs, or sets
// a field that it does not take. spell converts a field's JSON name to the form that the user writes, for the error
// message.
func Check(name string, r Request, spell func(field string) string) error {
	i := slices.Index(Commands(), name)
	if i < 0 {
		return Invalid("unknown command %.40q: want one of status, %s",
			name, strings.Join(append(Commands(), "limit", "burst", "load"), ", "))
	}
	allowed := slices.Concat(commands[i].required, commands[i].optional)
	for field, value := range reflect.ValueOf(r).Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case value.IsZero() && slices.Contains(commands[i].required, key):
			return Invalid("%s needs %s", name, spell(key))
		case !value.IsZero() && !slices.Contains(allowed, key):
			for j := range allowed {
				allowed[j] = spell(allowed[j])
			}
			return Invalid("%s does not take %s, only %s", name, spell(key), strings.Join(allowed, ", "))
		}
	}
	return nil
}

// Do executes a command and returns the status once it is in force. It fails if the command
// did not achieve its purpose, such as a start after which the node is not ready.
func (c *Controller) Do(ctx context.Context, name string, r Request) (*Status, error) {
	return c.DoFor(ctx, "", name, r)
}

// DoFor is like [Controller.Do], but the commands that [Status.Effects] suggests include the flags of target (see
// [Target]).
func (c *Controller) DoFor(ctx context.Context, target Target, name string, r Request) (*Status, error) {
	if !c.allowFaults {
		return nil, ErrFaultsDisabled
	}
	if err := Check(name, r, strconv.Quote); err != nil {
		return nil, err
	}
	var id string
	var effects []string
	err := c.inTurn(ctx, func() (err error) {
		before := c.snapshot()
		id, err = commands[slices.Index(Commands(), name)].run(c, r)
		effects = c.effectsSince(before, r.For, target)
		return err
	})
	note, warned := errors.AsType[warning](err)
	if err != nil && !warned {
		return nil, err
	}
	if name == "start" {
		// A start begins no fault. In place of an ID, it has returned the node to wait for.
		if err := c.awaitReady(ctx, id); err != nil {
			return nil, err
		}
		id = ""
	}
	s := c.Status(ctx)
	s.ID, s.Warning, s.Effects = id, string(note), effects
	return s, nil
}

// resolve returns the members that a word names: a node, the leader, the owner of a bucket, or all.
func (c *Controller) resolve(word string) (_ []*member, err error) {
	if bucket, namesOwner := scenario.ParseOwner(word); namesOwner {
		if word, err = c.Status(c.ctx).ownerOf(bucket, c.nodeSwitches); err != nil {
			return nil, err
		}
	}
	switch word {
	case scenario.All:
		return c.members, nil
	case scenario.Leader:
		s := c.Status(c.ctx)
		if word = s.ResolveLeader(); word == "" {
			return nil, errors.New(s.Quorum)
		}
	}
	names := namesOf(c.members)
	if i := slices.Index(names, word); i >= 0 {
		return c.members[i : i+1], nil
	}
	return nil, Invalid("unknown node %.40q: want one of %s, or leader", word, strings.Join(names, ", "))
}

func namesOf(members []*member) (names []string) {
	for _, m := range members {
		names = append(names, m.Name)
	}
	return names
}
