package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/wlm"
)

// clause is the part of a row's sentence that describes one event of a run, such as "releases its shared permit".
// For most events, words is empty.
type clause struct {
	words    string
	interest interest
	wrong    bool // The clause describes a bug.
	decides  bool // The clause describes a part of a search's admission.
}

func (b *runBuilder) clause(i int) clause {
	e := b.events.Event(i)
	if permits := b.uncounted.describeDropped(i); permits != "" {
		words := "reclaims " + permits
		if e.Kind != string(probe.SharedReturn) { // The owner goes down.
			words = b.narrator.Words(i) + ", and so forgets " + permits
		}
		return clause{words: words, interest: wrongDecision, wrong: true}
	}

	switch probe.Step(e.Kind) {
	case history.Message, history.MessageLost, probe.DataNodeAnswer, probe.Merged, probe.AcquireBegin,
		probe.AcquireLook, probe.ApplierReceived, probe.ApplierNotified:
		return clause{}
	case history.RequestSent:
		return clause{words: b.narrator.Words(i), interest: begunSearch}
	case history.WriteBegin:
		return clause{words: b.narrator.Words(i), interest: begunWrite}
	case history.FaultBegin:
		return clause{words: b.narrator.Words(i), interest: begunFault}
	case history.NodeCrashed:
		return clause{words: b.narrator.Words(i), interest: crashed}
	case history.ReplicaEvent:
		if e.Detail == rarepath.Elected {
			return clause{words: "is elected leader"}
		}
	case probe.ClusterProposed:
		// Say "a change", not "the change". The leader also proposes changes of its own, such as the removal of a
		// node, and no earlier row of the timeline mentions those.
		return clause{words: "is about to propose a change of the cluster state"}
	case probe.ApplierPublished:
		return clause{words: b.publication(i)}
	case probe.MapWriteBegin:
		if !b.lasts(i, b.next(i, probe.MapWriteEnd)) {
			return clause{}
		}
		return clause{words: fmt.Sprintf("begins to change its map of counters, for group %q", e.Group)}
	case probe.SharedReturn:
		return clause{words: b.releases.describeReturn(i)}
	}
	if a, c := b.narrator.Admission(i), b.clients.of[i]; a != nil && c != nil {
		return b.searchClause(i, a, c)
	}
	return clause{words: b.narrator.Words(i)}
}

// next returns the index of the event in which the node of event i next reaches a step, or crashes. If there
// is no such event, it returns the number of events.
func (b *runBuilder) next(i int, step probe.Step) int {
	node := b.events.Event(i).Node
	for ; i < b.events.Len(); i++ {
		if e := b.events.Event(i); e.Node == node && (e.Kind == string(step) || e.Kind == history.NodeCrashed) {
			break
		}
	}
	return i
}

// publication returns the words for event i, in which a node publishes a cluster state. They say how long ago the
// state was committed. They also name the new groups that searches can see before their counters exist, if that
// lasts at least a millisecond.
func (b *runBuilder) publication(i int) string {
	words := b.narrator.Words(i)
	if words == "" {
		return ""
	}
	words += b.commits.describeDelay(b.events.Event(i))
	if lag := b.narrator.Lag(i); lag.NewGroups != nil && b.lasts(i, lag.CountersCreated) {
		words += "; searches can now see " + describeNewGroups(lag.NewGroups)
	}
	return words
}

// versionSpan is the first and the last of the cluster state versions that a node has published in one row. The
// zero value has no versions.
type versionSpan struct{ first, last uint64 }

func (s *versionSpan) add(version uint64) {
	if s.first == 0 {
		s.first = version
	}
	s.last = version
}

func (s versionSpan) String() string {
	if s.first == s.last {
		return fmt.Sprintf(" (it published v%d just before)", s.first)
	}
	if s.first+1 == s.last {
		return fmt.Sprintf(" (it published v%d and v%d just before)", s.first, s.last)
	}
	return fmt.Sprintf(" (it published v%d to v%d just before)", s.first, s.last)
}

// searchClause describes event i of a search whose coordinator has begun its admission.
func (b *runBuilder) searchClause(i int, a *narration.Admission, c *Client) clause {
	e := b.events.Event(i)
	switch probe.Step(e.Kind) {
	case probe.CoordinatorRead:
		if a.Limited && a.Admitted && a.By == "" && !c.nested {
			return clause{words: fmt.Sprintf("runs without a permit: the limit of group %q is not applied", a.Group), decides: true}
		}
		return clause{}
	case probe.SharedAsk:
		return c.describeSharedRequest(a)
	case probe.SharedAnswered:
		if a.OverLimit {
			return clause{} // Say nothing here, because the text for the rejection names the owner's reply.
		}
		return c.withBucket(a, clause{words: b.narrator.Words(i)})
	case probe.Acquired, probe.Queued:
		return c.withBucket(a, clause{words: b.narrator.Words(i)})
	case probe.Dequeued:
		if e.Detail != probe.Cancelled {
			return clause{words: b.narrator.Words(i) + describeWait(e.At-a.QueuedAt, a), decides: true}
		}
	case probe.Observed:
		return clause{words: b.narrator.Words(i), decides: true}
	case probe.AcquireRollback:
		return clause{}
	case probe.Rejected:
		if a.Admitted {
			return c.withBucket(a, clause{words: b.narrator.Words(i), interest: wrongDecision, wrong: true})
		}
		return c.withBucket(a, clause{words: b.rejection(i, a), interest: throttled})
	case probe.Counted:
		return b.counting(i, a, c)
	case probe.FannedOut:
		return b.describeShardRequests(c)
	case probe.Released:
		if e.Bucket != 0 && e.Bucket == a.SharedBucket {
			return b.releases.describe(i)
		}
	}
	return clause{words: b.narrator.Words(i)}
}

// describeWait returns the words that follow the end of a wait in a request queue, such as " after 4s".
func describeWait(waited time.Duration, a *narration.Admission) string {
	if a.Dissolved != "" { // The words before these end in a reason.
		return ", after a wait of " + scenariotime.Format(waited)
	}
	return " after " + scenariotime.Format(waited)
}

// rejection says why a search is throttled. The event of a rejection describes only the node's own bucket, so the
// words for a shared bucket come from the owner's reply.
func (b *runBuilder) rejection(i int, a *narration.Admission) string {
	switch {
	case a.SharedBucket == 0:
		return b.narrator.Words(i)
	case a.OwnerReply == "":
		return "is throttled"
	// Name the limit, and not the number of permits held. That number is higher if the limit has been lowered.
	case a.OwnerReply == wlm.SharedFull:
		return "is throttled: the shared bucket is full, with a limit of " + english.Thousands(a.SharedLimit)
	case a.OwnerReply == wlm.SharedNotOwner:
		return "is throttled: the node that it asked does not own the shared bucket"
	}
	return "is throttled: the shared bucket’s owner did not respond"
}

// counting returns the clause for the event in which a node counts a 429. The clause is empty in the normal case,
// in which the 429 is counted at once and under the search's own group.
func (b *runBuilder) counting(i int, a *narration.Admission, c *Client) clause {
	e := b.events.Event(i)
	switch {
	case a.Admitted || e.Detail != "" && e.Detail != e.Group:
		return clause{words: b.narrator.Words(i), interest: wrongDecision, wrong: true}
	case e.Detail == "" || b.lasts(c.rejection, i):
		return clause{words: b.narrator.Words(i)}
	}
	return clause{}
}

// withBucket marks a clause as part of a search's admission. If a known bug has put the search into another user's
// or role's bucket, it also adds that to the clause.
func (c *Client) withBucket(a *narration.Admission, said clause) clause {
	said.decides = true
	name, kind := c.principal.under(a.By), principalKind(a.By)
	switch {
	case c.bucketMate != nil:
		said.words += fmt.Sprintf("; it shares a bucket with another %s, %s", kind, quoted(c.bucketMate.sent))
		said.interest, said.wrong = wrongDecision, true
	case name.charged != name.sent:
		said.words += fmt.Sprintf("; it uses the bucket of another %s, %s", kind, quoted(name.charged))
		said.interest, said.wrong = max(said.interest, mishandledName), true
	}
	return said
}

// principalKind returns "user" or "role" for what a limit applies to.
func principalKind(by string) string {
	if by == string(cluster.ByUsername) {
		return "user"
	}
	return by
}

// describeSharedRequest describes a request to another node for a shared permit. The key of a per-user or per-role
// bucket has the name in plain text.
func (c *Client) describeSharedRequest(a *narration.Admission) clause {
	if c.owner == "" {
		return clause{}
	}
	said := clause{words: "requests a shared permit from " + c.owner, decides: true}
	if a.By != string(cluster.ByGroup) {
		said.words += fmt.Sprintf(", in a message that carries the %s name %s", principalKind(a.By), quoted(c.principal.under(a.By).charged))
		said.interest, said.wrong = mishandledName, true
	}
	return said
}

// describeShardRequests returns the clause for a search's requests to the data nodes. The clause is empty unless a
// known bug makes those requests carry the name of a user or role.
func (b *runBuilder) describeShardRequests(c *Client) clause {
	if c.toldNodes == nil {
		return clause{}
	}
	name := "user name " + quoted(c.principal.user.sent)
	if c.principal.user.hash == "" {
		name = "role name " + quoted(c.principal.role.sent)
	}
	to := english.Enumerate(c.toldNodes)
	if len(c.toldNodes) > maxListed {
		to = strconv.Itoa(len(c.toldNodes)) + " other nodes"
	}
	requests := "shard requests"
	isElsewhere := func(node string) bool { return b.result.RemoteOf(node) != b.result.RemoteOf(c.Node) }
	if slices.ContainsFunc(c.toldNodes, isElsewhere) {
		requests = "requests" // Omit "shard", because a remote cluster may get the whole search.
	}
	return clause{words: fmt.Sprintf("sends the %s to %s, in a header of its %s", name, to, requests), interest: mishandledName, wrong: true}
}
