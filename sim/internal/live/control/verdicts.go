package control

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/node"
)

// Verdict says that fast failure detection has declared a node dead, or deposed it as the leader.
type Verdict struct {
	Node    string `json:"node"`
	Deposed bool   `json:"deposed,omitzero"`
	At      int64  `json:"at"` // in Unix milliseconds
}

// Verdicts keeps the verdicts that one node has reached. For each node that they are about, it keeps the latest
// declaration of death and the latest deposition. The zero value is ready to use, and it is safe for concurrent
// use.
type Verdicts struct {
	mu     sync.Mutex
	latest []Verdict // oldest first
}

// Add records a verdict. It is meant to be the node's [node.Config.OnVerdict].
func (v *Verdicts) Add(verdict node.Verdict) {
	v.mu.Lock()
	defer v.mu.Unlock()
	superseded := func(old Verdict) bool { return old.Node == verdict.Node && old.Deposed == verdict.Deposed }
	v.latest = slices.DeleteFunc(v.latest, superseded)
	v.latest = append(v.latest, Verdict{verdict.Node, verdict.Deposed, time.Now().UnixMilli()})
}

func (v *Verdicts) list() []Verdict {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clone(v.latest)
}

// describeVerdicts returns "" unless fast failure detection has declared a running node dead, or deposed it, within
// the time that the history covers. It then lists the latest such verdicts for each node.
func (c *Controller) describeVerdicts(s *Status) string {
	var texts []string
	for _, m := range running(c.members) {
		since := max(m.life.Load().startedAt.UnixMilli(), time.Now().Add(-historyLength).UnixMilli())
		if by, at := s.latestVerdict(m.Name, true); by != "" && at > since && c.majorityRunsSince(s, at) {
			texts = append(texts, fmt.Sprintf("%s was deposed as the leader at %s", m.Name, clockTime(at)))
		}
		if by, at := s.latestVerdict(m.Name, false); by != "" && at > since {
			texts = append(texts, fmt.Sprintf("%s took %s for dead at %s", by, m.Name, clockTime(at)))
		}
	}
	if texts == nil {
		return ""
	}
	return fmt.Sprintf("fast failure detection has given up running nodes: %s; OpenSearch waits about %.0f s; "+
		"to match it, use wlmsim up --failure-detection opensearch",
		strings.Join(texts, ", "), node.DetectOpenSearch.SilenceTimeout().Seconds())
}

// majorityRunsSince reports whether a majority of the voters has been running since a time in Unix milliseconds. If
// not, fast failure detection is not to blame for a deposed leader: a leader whose voters were killed steps down at
// once with any failure detection.
func (c *Controller) majorityRunsSince(s *Status, since int64) bool {
	voters := slices.DeleteFunc(slices.Clone(s.Voters), s.absent)
	for _, m := range c.members {
		if m.life.Load().startedAt.UnixMilli() > since {
			voters = slices.DeleteFunc(voters, func(name string) bool { return name == m.Name })
		}
	}
	return len(voters) >= s.majority()
}

// latestVerdict finds the most recent [Verdict] about a node, whose name is the argument on. If deposed is set, it
// looks for the node's deposition as the leader, and otherwise for a verdict that the node is dead. It returns the
// node that reached the verdict, and the time. by is "" if there is no such verdict.
func (s *Status) latestVerdict(on string, deposed bool) (by string, at int64) {
	for _, n := range s.Nodes {
		if n.Report == nil {
			continue
		}
		for _, v := range n.Verdicts {
			if v.Node == on && v.Deposed == deposed && v.At > at {
				by, at = n.Name, v.At
			}
		}
	}
	return by, at
}

func clockTime(unixMilli int64) string { return time.UnixMilli(unixMilli).Format(time.TimeOnly) }
