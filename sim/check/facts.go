package check

import (
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// Facts is what the checks need from the end of a run, after every request was answered
// and the cluster had time to settle. If a field is nil, the checks that need it report
// [NotChecked]. An empty slice means that there was nothing.
type Facts struct {
	Incarnations []Incarnation // of every node; after the end of an incarnation, its final counters
	States       []NodeState   // of all running nodes
	Operations   []Operation   // on groups, including the groups at the start of the run
	Wire         *Wire
	Settle       *Settle

	MultiSearches []MultiSearch // nil if there was none
}

// Incarnation has the counters of one incarnation of a node.
type Incarnation struct {
	Node          string
	Number        int // from 1
	Running       int // searches that have not ended
	Permits       []wlm.GroupPermits
	ReleasedAgain uint64 // number of permits that were released twice
	Entries       int    // see [wlm.Throttle.Entries]
	Stats         []wlm.GroupStats
	StatsErr      error // set if the stats cannot be read
	Outcomes      []coordinator.GroupOutcomes
	IdleBuckets   []IdleBucket // of its [wlm.Limiter], if it has one and ran until the end
}

// NodeState is the state that a node has published.
type NodeState struct {
	Node  string
	State *cluster.State
}

// Operation is a write to a group, or a read of all groups from the leader.
type Operation struct {
	Node string
	// Command is a *[cluster.CreateGroup], *[cluster.UpdateGroup] or
	// *[cluster.DeleteGroup]; nil for a read.
	Command cluster.Command
	// Call and Return are the times of the request and its answer. Return is ignored if
	// the outcome is unknown.
	Call, Return time.Duration
	// Err is the error of the answer. A *[cluster.Error] means that nothing was
	// changed, unless its kind is [cluster.OutcomeUnknown]. With any other error, and
	// without an answer, the outcome is unknown.
	Err    error
	Group  *cluster.Group   // in the answer to a creation or update; nil if unknown
	Groups []*cluster.Group // in the answer to a read
}

// Wire says how often names of users and roles were found in the messages between
// nodes.
type Wire struct {
	Sightings uint64
	First     string // description of the first one
	OnlyKeys  bool   // all were in keys of shared buckets, which are sent to their owners
}

// Settle says how the cluster settled after the last fault.
type Settle struct {
	Bound time.Duration
	Took  time.Duration // until the cluster had settled or the run gave up
	Err   error         // what was missing after the bound; nil if the cluster settled
}
