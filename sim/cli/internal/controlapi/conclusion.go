package controlapi

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Conclusion says in words what a command has achieved. The server works it out, and both wlmsim ctl and the live
// page print it as it is, so that they cannot disagree.
type Conclusion struct {
	Lines    []string `json:"lines,omitempty"` // The first line is the summary.
	Warnings []string `json:"warnings,omitempty"`
	Failure  string   `json:"failure,omitempty"` // why the command has not achieved its purpose
}

// Concluded is the part that the responses to all commands have in common.
type Concluded struct {
	Conclusion *Conclusion `json:"conclusion,omitempty"`
}

// FaultResponse is the response to a command such as "kill" or "heal".
type FaultResponse struct {
	control.Status
	Concluded
}

func nonEmpty(lines ...string) []string {
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// targetOf returns the flags that a suggested wlmsim ctl command needs, as the client has sent them.
func targetOf(r *http.Request) (control.Target, error) {
	target, err := url.PathUnescape(r.Header.Get(headerTarget))
	if err != nil {
		return "", control.Invalid("header %s is not percent-encoded: %v", headerTarget, err)
	}
	return control.Target(target), nil
}

// changeFaults executes a command that begins or ends a fault.
func (s *server) changeFaults(r *http.Request, body control.Request) (any, error) {
	target, err := targetOf(r)
	if err != nil {
		return nil, err
	}
	command := r.PathValue("command")
	status, err := s.Controller.DoFor(r.Context(), target, command, body)
	if command == "start" && errors.As(err, new(control.IncompleteError)) {
		if paused := pausedNode(s.Controller.Status(r.Context()), body.Node); paused != "" {
			err = fmt.Errorf("%w; to resume %s and end all other faults, %s", err, paused, target.Suggest("heal"))
		}
	}
	if err != nil {
		return nil, err
	}

	lines := append(slices.Clone(status.Effects), status.Warning)
	if status.Effects == nil && status.Warning == "" {
		lines = append(lines, "done; "+english.Count(len(status.Faults), "active fault"))
	}
	lines = slices.Concat(lines, status.DescribeCutOff(), status.DescribeDisks(), []string{status.Quorum, status.Diverged, status.Injected})
	return FaultResponse{*status, Concluded{&Conclusion{Lines: nonEmpty(lines...)}}}, nil
}

// pausedNode returns the first paused node that word names, or "". word is a node's name, "leader" or "all".
func pausedNode(status *control.Status, word string) string {
	for _, n := range status.Nodes {
		isMeant := n.Name == word || word == scenario.All || (word == scenario.Leader && n.Name == status.ResolveLeader())
		if isMeant && n.State == control.Paused {
			return n.Name
		}
	}
	return ""
}
