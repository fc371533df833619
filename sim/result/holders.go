package result

import "github.com/wlmsim/wlmsim/cluster"

// Explanation describes one cause of 429s or of waits over a whole run. It either describes a full search pool, or sums the
// [FullBucket] entries of all periods that differ only in their numbers.
type Explanation struct {
	From        float64 `json:"from"` // start of the first period covered
	To          float64 `json:"to"`   // end of the last period covered
	Throttled   int     `json:"throttled"`
	Description string  `json:"description"`
	// Rejected counts the attempts that got a 429 from the full pool. Throttled is then 0.
	Rejected int `json:"rejected,omitempty"`
	// Queued counts the attempts that found a full bucket, and waited in its request queue instead of getting 429.
	// Throttled is then 0, and the times below are those at which the waits began.
	Queued int `json:"queued,omitempty"`
	// Until is the time of the last 429 if that was after To, and otherwise 0. A 429 can come after To because a
	// search counts for the period in which it was first sent, even if it is retried or delayed beyond that period.
	Until float64 `json:"until,omitempty"`
	// First and Last are the times of the first and the last 429. If a full pool caused no 429, they are the times
	// of the first and the last response that it affected. They are nil in a result of release 0.6.0 or earlier.
	First *float64 `json:"first,omitempty"`
	Last  *float64 `json:"last,omitempty"`
	// After names the steps that began the period in which the first 429 came, such as "crash of d2", or is "".
	// Those steps need not be the cause of the 429s.
	After string `json:"after,omitempty"`
	// Intermittent means that the 429s stopped and came back in a later period, with breaks of over a quarter
	// of the time from First to Last. Breaks within one period may go unnoticed.
	Intermittent bool `json:"intermittent,omitempty"`
}

// FullBucket explains the 429s that one group had for one cause and limit in a [Period]. Its values are taken at
// the moments of these 429s, and each 429 has the same weight. If the group has several buckets, on different
// nodes or for different users, each 429 contributes only the buckets that were full for that search.
type FullBucket struct {
	Description string            `json:"description"` // a description of the limit and the largest holder
	Group       string            `json:"group"`
	By          cluster.Attribute `json:"by"`
	Cause       string            `json:"cause"`     // node_limit, queue_full, shared_limit or owner_unavailable
	Throttled   int               `json:"throttled"` // throttled attempts, including those that were retried
	// Inspected is the number of 429s at which the waits, the principal and the owner's state were looked up. If
	// it is less than Throttled, those values come from a sample.
	Inspected int `json:"inspected"`

	Principal       string `json:"principal,omitempty"`        // the most throttled user or role
	OtherPrincipals bool   `json:"other_principals,omitempty"` // true if other users or roles were throttled too

	// Nodes has the coordinators whose own bucket was full, and Owners the owners of the shared bucket. Each list
	// omits a node that had less than a quarter as many 429s as the node with the most.
	Nodes      []string `json:"nodes,omitempty"`
	Owners     []string `json:"owners,omitempty"`
	OwnerState string   `json:"owner_state,omitempty"` // the reason why the owner was unavailable, such as "paused"

	Limit   float64  `json:"limit"`             // sum of the limits that were reached
	Holders []Holder `json:"holders,omitempty"` // permit holders, the largest first

	// Outdated describes a newer limit that was already published or pending. OutdatedShare is the
	// fraction of the 429s to which that applies.
	Outdated      string  `json:"outdated,omitempty"`
	OutdatedShare float64 `json:"outdated_share,omitempty"`
}

// Holder is a load or a search step that held permits of a [FullBucket].
type Holder struct {
	Name        string  `json:"name"`
	Permits     float64 `json:"permits"`                 // mean number of permits held
	Share       float64 `json:"share"`                   // this holder's fraction of all held permits
	Longest     float64 `json:"longest"`                 // longest time that it held a permit, in seconds; time after the start of a later fault does not count
	RetryShare  float64 `json:"retry_share,omitempty"`   // fraction of its permits held by retries
	GaveUpShare float64 `json:"gave_up_share,omitempty"` // fraction of its permits whose clients had disconnected
	Waits       []Wait  `json:"waits,omitempty"`         // what its searches waited for, the most common wait first
}

// Wait is what some of a [Holder]'s searches were waiting for.
type Wait struct {
	Kind WaitKind `json:"kind"`
	// Detail depends on Kind. For [WaitHold], it is the named step at which the searches were delayed. For
	// [WaitSilent] and [WaitQueue], it is the fault that affects the node, such as "paused", or "" if there is
	// none. For [WaitBacklog], it is "paused", or the named step at which the searches piled up.
	Detail string   `json:"detail,omitempty"`
	Nodes  []string `json:"nodes,omitempty"` // the nodes that the searches waited for, or the aliases of remote clusters
	Share  float64  `json:"share"`           // fraction of the holder's permits with this wait
	// Longest is the longest time, in seconds, for which a search with this wait held its permit. It is not the
	// length of the wait alone. Time after the start of a later fault does not count.
	Longest float64 `json:"longest"`
	// CutShort is set if a search that a fault had blocked still held its permit when the next fault began.
	// Longest is then only a lower bound.
	CutShort bool `json:"cut_short,omitempty"`
	// For [WaitQueue], ThreadHolder is the load or search step that occupied the most search threads on Nodes, and
	// ThreadShare is its fraction of the busy threads.
	ThreadHolder string  `json:"thread_holder,omitempty"`
	ThreadShare  float64 `json:"thread_share,omitempty"`
}

// WaitKind is one of the constants below.
type WaitKind string

// These are the kinds of waits.
const (
	WaitWork   WaitKind = "work"   // Shards are being searched, or messages are on their way as usual.
	WaitQueue  WaitKind = "queue"  // The search waits for a thread of a search pool.
	WaitSlow   WaitKind = "slow"   // A shard search has outlasted its service time, because of "delay: shards".
	WaitSilent WaitKind = "silent" // A node is paused, or a message from or to it is overdue.
	WaitRemote WaitKind = "remote" // Only a remote cluster is still working on the search.
	WaitHold   WaitKind = "hold"   // A "delay" fault has stopped the search at a point in a node's code.
	WaitEnded  WaitKind = "ended"  // The search has ended, but the bucket's owner still counts its permit.

	// WaitBacklog means that the search piled up with others on its coordinator before it had a permit, because the
	// coordinator was paused, or a "delay" fault stopped searches at a point in its code. Those searches then
	// requested their permits all at once.
	WaitBacklog WaitKind = "backlog"
)
