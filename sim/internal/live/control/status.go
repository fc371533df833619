package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// State says whether a node is running, or why not.
type State string

// The states.
const (
	Running      State = "running"
	Starting     State = "starting"     // it has not caught up with the cluster
	Unresponsive State = "unresponsive" // its process sent no report in time
	Paused       State = "paused"       // its report is the last one before the pause
	Stopped      State = "stopped"
	Killed       State = "killed"
	Died         State = "died" // it ended by itself, and not by a command
)

// Status is the state of a cluster.
type Status struct {
	ID           string       `json:"id,omitempty"`      // the ID of the fault that a command has started
	Warning      string       `json:"warning,omitempty"` // set if the command has done less than the user may expect
	Leader       string       `json:"leader"`            // "": none
	AllowFaults  bool         `json:"allow_faults"`
	Nodes        []NodeStatus `json:"nodes"`
	Faults       []*Fault     `json:"faults"`
	Voters       []string     `json:"voters"`             // Raft's voters, including nodes that wlmsim up did not start
	AbsentVoters []string     `json:"absent_voters"`      // the voters that are down
	Quorum       string       `json:"quorum,omitempty"`   // explains a missing leader or absent voters
	Diverged     string       `json:"diverged,omitempty"` // says which nodes have different states under one version
	// Detection says which running nodes fast failure detection has recently declared dead, or deposed as the
	// leader.
	Detection string `json:"detection,omitempty"`
	// Loads counts the searches of each load, as its clients saw them. A scenario's load stays listed after its end.
	// A load that was started through the control API is listed only while it runs.
	Loads []Totals `json:"loads,omitempty"`
	Notes []string `json:"notes,omitempty"` // why a limit may not apply to searches
	// Stalled is a warning that the loads have reached wlmsim's own limit on requests in flight, so that further
	// requests are sent late. It is "" otherwise.
	Stalled string `json:"stalled,omitempty"`
	// Injected describes the [InjectedFailure] that is in force, and how to end it. It also names the nodes that
	// still have one that has ended.
	Injected string `json:"injected,omitempty"`
	// Groups has the groups that any node has published, and what is in force for each.
	Groups []GroupStatus `json:"groups,omitempty"`
	// PausedLeader is the last leader if it is paused and has lost its quorum or its followers. Leader is then "".
	PausedLeader string `json:"paused_leader,omitempty"`

	// SilenceTimeoutMs is about how long the nodes take to notice a pause or a partition. It is 0 if that is unknown.
	SilenceTimeoutMs int64 `json:"silence_timeout_ms,omitzero"`

	Profile  string            `json:"profile,omitempty"`  // the nodes' profile
	Switches map[string]string `json:"switches,omitempty"` // the switches that differ from the profile

	Effects []string `json:"effects,omitempty"` // what the command has changed, in sentences

	isElectionOverdue bool // See [LongElection].
}

// NodeStatus is the state of a node.
type NodeStatus struct {
	Name            string         `json:"name"`
	URL             string         `json:"url"`
	Roles           []cluster.Role `json:"roles"`
	State           State          `json:"state"`
	Reason          string         `json:"reason,omitempty"` // why it died, or could not leave or restart
	PID             int            `json:"pid,omitempty"`
	RestartInMs     int64          `json:"restart_in_ms,omitempty"`    // 0: no restart is pending
	PartitionedFrom []string       `json:"partitioned_from,omitempty"` // peers with blocked traffic in either direction
	// CutOff is set if partitions keep the node from reaching a majority of the voters. It is also set if the
	// cluster has a leader that reaches a majority, but this node, although ready, knows of no leader. It is not set
	// for a node without a Report.
	CutOff  bool `json:"cut_off,omitempty"`
	Removed bool `json:"removed,omitempty"` // the leader considers it dead, although its process exists
	*Report      // nil unless it is running, starting or paused

	instance *Instance
}

const (
	reportTimeout = 2 * time.Second
	pollInterval  = 200 * time.Millisecond // well below the time that an election takes
)

// Status requests a report from every running node.
func (c *Controller) Status(ctx context.Context) *Status {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	s := &Status{AllowFaults: c.allowFaults, Nodes: make([]NodeStatus, len(c.members)), Faults: *c.faults.Load()}
	s.Profile, s.Switches = c.profile, c.switches
	s.SilenceTimeoutMs = c.silenceTimeout.Milliseconds()
	var calls sync.WaitGroup
	for i, m := range c.members {
		calls.Go(func() {
			s.Nodes[i] = m.status(ctx)
			s.Nodes[i].Report = c.demoGroups.markedIn(s.Nodes[i].Report)
			s.Nodes[i].PartitionedFrom = c.partitionedFrom(m)
		})
	}
	calls.Wait()
	s.Leader = s.newestLeader()
	s.Voters = c.newestVoters(s)
	s.checkPausedLeader()
	s.isElectionOverdue = c.election.observe(s)
	s.checkQuorum()
	s.markRemoved()
	s.Diverged = s.describeDivergence()
	s.Detection = c.describeVerdicts(s)
	s.Stalled = c.describeStall()
	s.Injected = s.describeInjected(time.Now())
	s.Groups = s.groupStatuses()
	s.Notes, s.Loads = s.notes(), slices.Concat((*c.loads.Load())(), c.added.totals())
	return s
}

func (m *member) status(ctx context.Context) NodeStatus {
	l := m.life.Load()
	s := NodeStatus{Name: m.Name, URL: m.URL, Roles: m.Roles, State: l.state, Reason: l.reason, instance: l.Instance}
	if !l.restartAt.IsZero() {
		s.RestartInMs = max(1, time.Until(l.restartAt).Milliseconds())
	}
	if l.state != Running {
		return s
	}
	s.PID = l.PID
	if p := m.paused.Load(); p != nil {
		s.State, s.Report = Paused, p.report
		return s
	}
	s.Report, _ = l.Call(ctx, Call{}) // nil after an error
	switch {
	case s.Report == nil:
		s.State = Unresponsive
	case !s.Ready:
		s.State = Starting
	case l.onReady != nil:
		l.onReady()
	}
	return s
}

// newestLeader returns the leader of the highest term. Normally only a node's claim to be the leader itself counts,
// because followers remember a lost leader for a while. A follower's report counts only if it names a leader that
// wlmsim up did not start, since that leader sends no reports.
func (s *Status) newestLeader() (leader string) {
	var term uint64
	for _, n := range s.Nodes {
		if n.Report != nil && n.Leader != "" && n.Term >= term && (n.Leader == n.Name || s.Node(n.Leader) == nil) {
			leader, term = n.Leader, n.Term
		}
	}
	return leader
}

// Node returns the node with a name, or nil.
func (s *Status) Node(name string) *NodeStatus {
	if i := slices.IndexFunc(s.Nodes, func(n NodeStatus) bool { return n.Name == name }); i >= 0 {
		return &s.Nodes[i]
	}
	return nil
}

// DefaultNode returns the node for a search that names none: the leader, even if it is paused, or else the first
// node that is running. It returns nil if there is neither. For an update, see [Controller.SendUpdate].
func (s *Status) DefaultNode() *NodeStatus {
	if leader := s.Node(s.ResolveLeader()); leader != nil {
		return leader
	}
	if i := slices.IndexFunc(s.Nodes, func(n NodeStatus) bool { return n.State == Running }); i >= 0 {
		return &s.Nodes[i]
	}
	return nil
}

// Newest returns the report of the node that has published the newest state, or an empty one.
func (s *Status) Newest() *Report {
	newest := &Report{}
	for _, n := range s.Nodes {
		if n.Report != nil && n.Published > newest.Published {
			newest = n.Report
		}
	}
	return newest
}

// Group returns a group of the newest state that a node has published.
func (s *Status) Group(name string) (Group, error) {
	newest := s.Newest()
	if i := slices.IndexFunc(newest.Groups, func(g Group) bool { return g.Name == name }); i >= 0 {
		return newest.Groups[i], nil
	}
	if slices.ContainsFunc(s.Groups, func(g GroupStatus) bool { return g.Name == name && g.Deleted }) {
		return Group{}, Invalid("group %.40q was deleted, and only nodes with an outdated cluster state still have it", name)
	}
	return Group{}, Invalid("no running node has a group named %.40q", name)
}

// Watch records the [History] and logs what changes, until ctx ends. It logs a line when a fault starts or ends,
// when a node goes down, returns, joins or is removed, and when the leader, a limit or the outcomes of a load
// change. Watch itself only takes the first status, with which later ones are compared, so a change right after
// Watch returns is not missed. The caller must then run poll, which does the watching, and returns an error if
// every node has died by itself.
func (c *Controller) Watch(ctx context.Context, log func(string)) (poll func() error) {
	c.log.Store(&log)
	s := c.Status(ctx)
	c.history.sample(s)
	n := &narrator{
		Controller: c, loggedNotes: map[string]bool{}, counts: map[[2]string]lastCount{},
		busySince: map[string]time.Time{}, lastOutcomes: map[string]string{}, outdated: outdatedLog{},
	}
	if s.Profile != "" {
		log(s.ProfileText())
	}
	n.logChanges(s)
	return func() error { return c.pollNodes(ctx, s.Leader, n, log) }
}

func (c *Controller) pollNodes(ctx context.Context, leader string, n *narrator, log func(string)) error {
	defer c.log.Store(nil)
	couldElect, wasOverdue := true, false
	for c.sleep(ctx, pollInterval) {
		s := c.Status(ctx)
		c.history.sample(s)
		n.logChanges(s)
		switch {
		case ctx.Err() != nil:
		case !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.State != Died }):
			return errors.New("every node has died")
		// Also log if, while there is no leader, an election becomes possible or impossible.
		case s.Leader == "" && (leader != "" || s.canElect() != couldElect):
			log(s.noLeader())
		case s.isElectionOverdue && !wasOverdue:
			log(s.noLeader())
		case s.Leader != leader:
			n.logAndMark("the leader is now " + s.Leader)
		}
		leader, couldElect, wasOverdue = s.Leader, s.canElect(), s.isElectionOverdue
	}
	return nil
}

func (c *Controller) logf(format string, args ...any) {
	if log := c.log.Load(); log != nil {
		(*log)(fmt.Sprintf(format, args...))
	}
}
