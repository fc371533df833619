package control

import (
	"fmt"
	"sync"
	"time"
)

// LongElection is well above the time that an election takes. An election is overdue if enough voters have run for
// this long without a leader. Waiting may then be in vain, since the voters can disagree on who may vote.
const LongElection = 10 * time.Second

// NoLeaderSteps points to the manual's steps for a cluster that elects no leader.
const NoLeaderSteps = "see docs/troubleshooting.md#no-leader for the steps"

// maxStatusGap is the longest time between two statuses without a leader for which both count as one election.
// During a longer gap, the cluster may have had a leader, so the timer starts again. The value allows for a status
// that is delayed by an unresponsive node.
const maxStatusGap = 2 * reportTimeout

// electionTimer measures how long an election has lasted, which a single status does not show. It is safe for
// concurrent use.
type electionTimer struct {
	mu       sync.Mutex
	began    time.Time
	lastSeen time.Time // zero unless the previous status showed an election
	// activeVoters and faults are the counts of the previous status.
	activeVoters, faults int
}

// observe records a new status, and reports whether the cluster has had enough voters but no leader for
// [LongElection]. The timer starts again when a fault ends or a voter returns, because the election may succeed
// then.
func (e *electionTimer) observe(s *Status) (isOverdue bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if s.Leader != "" || !s.canElect() {
		e.lastSeen = time.Time{}
		return false
	}

	now, activeVoters := time.Now(), len(s.activeVoters())
	hasImproved := activeVoters > e.activeVoters || len(s.Faults) < e.faults
	if hasImproved || now.Sub(e.lastSeen) > maxStatusGap {
		e.began = now
	}
	e.lastSeen, e.activeVoters, e.faults = now, activeVoters, len(s.Faults)
	return now.Sub(e.began) >= LongElection
}

// describeElection says in sentences what to expect of a cluster that has no leader, but enough voters for one.
func (s *Status) describeElection() string {
	if !s.isElectionOverdue {
		return "An election is under way."
	}
	advice := "Waiting may not help: " + NoLeaderSteps
	if len(s.Faults) > 0 {
		advice = "Heal the cluster first, since a fault is in force. If that does not help, " + NoLeaderSteps
	}
	return fmt.Sprintf("Enough voters are running, but they have elected no leader for over %v. %s.",
		LongElection, advice)
}
