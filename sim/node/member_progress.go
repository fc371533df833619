package node

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/replica"
)

// catchUpEvidence is what a member's responses have shown. It consists of times, so that it grows stale by itself
// while no decision is made. The zero value shows nothing.
type catchUpEvidence struct {
	// stateOf is when the leader had the state that the member has applied.
	stateOf time.Time
	// lastAsked is when the leader sent the last request to which the member has responded.
	lastAsked time.Time
}

// maxVoterLag is how far a member may lag behind the leader when it gets a vote, beyond its round trip. Commits
// may wait for a voter, and raft gives up on a request after this time.
const maxVoterLag = 10 * time.Second

// progressOf judges the evidence about a member at this moment.
func (n *Node) progressOf(name string, evidence catchUpEvidence, servers []replica.Server) progress {
	if evidence.stateOf.IsZero() {
		return notCaughtUp
	}
	roundTrip := n.maxVoterRoundTrip(name, servers)
	if time.Since(evidence.lastAsked) > roundTrip || time.Since(evidence.stateOf) > roundTrip+maxVoterLag {
		return caughtUp
	}
	return fitToVote
}

// maxVoterRoundTrip returns how quickly a member must respond to get a vote.
func (n *Node) maxVoterRoundTrip(name string, servers []replica.Server) time.Duration {
	// With OpenSearch's failure detection, the lease lasts 30 s, and a member stays even if its link is very slow.
	if n.config.FailureDetection == DetectOpenSearch {
		return time.Second + 2*peers{n}.roundTrip(name)
	}
	isOtherVoter := func(s replica.Server) bool { return s.Voter && s.Name != n.config.Name }
	if slices.ContainsFunc(servers, isOtherVoter) {
		return time.Second
	}
	// No quorum could do without the second voter, so it must respond within raft's lease.
	return cmp.Or(n.config.Timings.Heartbeat, time.Second) / 2
}

// awaitCatchUp waits until a member has applied the state that the leader has now, however long that takes. Later
// states do not count, or a slow member would never catch up while updates keep coming.
func (n *Node) awaitCatchUp(ctx context.Context, name string, servers []replica.Server) (catchUpEvidence, error) {
	evidence := catchUpEvidence{stateOf: time.Now()}
	version := n.replica.State().Version()
	for {
		evidence.lastAsked = time.Now()
		if n.askAppliedWithin(ctx, managerTimeout, name, version) == nil {
			break
		}
		if err := n.await(ctx, retryInterval, nil); err != nil {
			return catchUpEvidence{}, err
		}
	}
	// A slow response can come from a slow disk or from a slow link, and only the link endangers the lease.
	// The same request tells them apart, since the member now responds to it at once.
	bound := n.maxVoterRoundTrip(name, servers)
	if time.Since(evidence.lastAsked) > bound {
		asked := time.Now()
		if n.askAppliedWithin(ctx, bound, name, version) == nil {
			evidence.lastAsked = asked
		}
	}
	return evidence, nil
}

func (n *Node) askAppliedWithin(ctx context.Context, timeout time.Duration, name string, version uint64) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return n.askApplied(ctx, name, version)
}
