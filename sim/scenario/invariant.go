package scenario

import (
	"slices"

	"github.com/wlmsim/wlmsim/wlm"
)

// Invariant names a correctness property that is checked automatically in every run.
type Invariant string

// These are the names of all invariants. [Invariants] describes each of them.
const (
	PermitsBounded       Invariant = "permits_bounded"
	PermitsReturn        Invariant = "permits_return"
	PermitsRequired      Invariant = "permits_required"
	RejectionJustified   Invariant = "rejection_justified"
	OneOutcome           Invariant = "one_outcome"
	CountersAddUp        Invariant = "counters_add_up"
	RejectionAttribution Invariant = "rejection_attribution"
	RejectionKept        Invariant = "rejection_kept"
	PrincipalStays       Invariant = "principal_stays"
	BucketsDistinct      Invariant = "buckets_distinct"
	ContextsEnd          Invariant = "contexts_end"
	VersionsForward      Invariant = "versions_forward"
	StatesEqual          Invariant = "states_equal"
	HistoryLinearizable  Invariant = "history_linearizable"
	Settles              Invariant = "settles"
	NoPanic              Invariant = "no_panic"
	AdmissionMatches     Invariant = "admission_matches"
	GrantsMatch          Invariant = "grants_match"
	StatsMatch           Invariant = "stats_match"
	MultiSearchOnce      Invariant = "multi_search_once"
	StatesImmutable      Invariant = "states_immutable"
	ClientsIsolated      Invariant = "clients_isolated"
	QueueBounded         Invariant = "queue_bounded"
	QueueOrdered         Invariant = "queue_ordered"
	QueueMoves           Invariant = "queue_moves"
)

// NeedsQueue reports whether the invariant is about request queues. A result lists it only if the nodes can have them.
func (i Invariant) NeedsQueue() bool {
	return i == QueueBounded || i == QueueOrdered || i == QueueMoves
}

// Meaning is an invariant with its description.
type Meaning struct {
	Invariant Invariant
	Means     string
	Broken    string // Broken is the heading that a report shows when the invariant is violated.
}

// Invariants returns all invariants, in the order in which results list them.
func Invariants() []Meaning {
	return []Meaning{
		{PermitsBounded, "a bucket's permit count stays between 0 and the limit that the search read",
			"more permits are acquired than the limit allows"},
		{PermitsReturn, "when no search is running, no permit is held, and no permit was released twice",
			"a permit is leaked or released twice"},
		{PermitsRequired, "a search in a limited group acquires a permit or is throttled, unless its request queue is dissolved",
			"a search runs without a required permit"},
		{RejectionJustified, "a search is throttled only if its bucket is full",
			"a search is throttled while permits are free"},
		{OneOutcome, "every search has exactly one outcome on its coordinator, and its client sees that outcome",
			"a search has no outcome, or two"},
		{CountersAddUp, "on each node, total_throttled across all groups, plus throttled searches that could not be counted, equals the number of throttled searches",
			"the counters miss throttled searches"},
		{RejectionAttribution, "every throttled search is counted against its own group",
			"a throttled search is counted against the wrong group"},
		{RejectionKept, "a search that found its bucket full is throttled",
			"a search runs that should have been throttled"},
		{PrincipalStays, "no search sends its user's or role's name to another node",
			"a user name leaves its node"},
		{BucketsDistinct, "two principals never share a bucket, and one principal never has two",
			"two users share a limit, or one has two"},
		{ContextsEnd, "a scroll or point in time expires when its keep-alive ends",
			"a scroll or a point in time outlives its keep-alive"},
		{VersionsForward, "a node publishes cluster state versions in increasing order and notifies its listeners of each",
			"a node reverts to an older cluster state, or skips one"},
		{StatesEqual, "nodes have the same state under one version, and the same version after the cluster has settled",
			"nodes disagree about the cluster state"},
		{HistoryLinearizable, "group writes and leader reads are linearizable",
			"a group update is lost or read out of order"},
		{Settles, "soon after the last fault, there is one leader, and all members have rejoined and applied the latest version",
			"the cluster does not recover from its last fault"},
		{NoPanic, "no node panics, even if the panic is recovered",
			"a node panics"},
		{AdmissionMatches, "a search gets the group, bucket, limits and response that follow from its request and the current cluster state",
			"the throttle departs from its reference model"},
		{GrantsMatch, "only a bucket's owner grants shared permits; it keeps those in use and reclaims abandoned ones",
			"a shared permit is granted by the wrong node, or reclaimed at the wrong time"},
		{StatsMatch, "each group's counters on a node match what happened there",
			"a group's stats are wrong"},
		{MultiSearchOnce, "no item of a multi-search runs twice, and none is served without running",
			"an item of a multi-search runs twice, or not at all"},
		{StatesImmutable, "a cluster state never changes after a node has published it",
			"a published cluster state is modified"},
		{ClientsIsolated, "a request is interrupted only by its own client, its own limits or a fault, and its response has only what it asked for",
			"a request is cancelled along with another, or gets another's response"},
		{QueueBounded, "a request queue stays within its size, turns searches away only when it is full, and grants permits under the published limit",
			"a request queue ignores its size or the limit"},
		{QueueOrdered, "waiting searches get permits oldest first, and only a search that has read a higher limit passes them",
			"a waiting search is overtaken"},
		{QueueMoves, "no search waits beside a free permit, except in a registration lag until the next sweep",
			"a search waits although a permit is free"},
	}
}

// InvariantsUnder returns the [Invariants] that a result lists if the nodes have the given switches.
func InvariantsUnder(s *wlm.Switches) []Meaning {
	return slices.DeleteFunc(Invariants(), func(m Meaning) bool { return m.Invariant.NeedsQueue() && s.Queue != wlm.QueueWaits })
}
