package expression

import (
	"github.com/wlmsim/wlmsim/internal/groupstats"
	"github.com/wlmsim/wlmsim/wlm"
)

// Stats are OpenSearch's counters of a group.
type Stats struct {
	TotalCompletions   int `expr:"total_completions"`
	TotalRejections    int `expr:"total_rejections"`
	TotalCancellations int `expr:"total_cancellations"`
	TotalThrottled     int `expr:"total_throttled"`
	// TotalWouldThrottle counts the searches that exceeded a limit but ran because of monitor mode.
	// It is 0 if the simulated OpenSearch version has no such counter.
	TotalWouldThrottle int `expr:"total_would_throttle"`
	// Queue is zero if the simulated OpenSearch version has no request queue.
	Queue QueueStats `expr:"queue"`
}

// QueueStats are OpenSearch's counters of a group's request queue.
type QueueStats struct {
	// Current counts the searches that wait now.
	Current int `expr:"current"`
	// Rejections counts the 429s of a full queue, which total_throttled includes.
	Rejections int `expr:"rejections"`
	// Completions counts the waits that have ended, in any way.
	Completions int `expr:"completions"`
	// WaitMillis is the sum of those waits, in milliseconds.
	WaitMillis int `expr:"wait_time_in_millis"`
}

// StatsOf converts a workload group's counters to the type that expressions read.
func StatsOf(s *wlm.GroupStats) Stats {
	var stats Stats
	addGroupStats(&stats, s)
	return stats
}

var addGroupStats = groupstats.Adder[Stats, wlm.GroupStats]()

// Outcomes counts the searches of a coordinator by how they ended.
type Outcomes struct {
	Completed int `expr:"completed"`
	Failed    int `expr:"failed"`
	Throttled int `expr:"throttled"`
	Cancelled int `expr:"cancelled"`
	// Uncounted counts the throttled searches that are missing from their group's total_throttled.
	Uncounted int `expr:"uncounted"`
}

// Permits counts a group's permits on a node.
type Permits struct {
	Held    int `expr:"held"`
	Buckets int `expr:"buckets"`
	// Peak is the highest number of permits that any one bucket (a user, a role or the whole group)
	// has held at once.
	Peak int `expr:"peak"`
	// Shared counts the permits of the cluster-wide shared_limit that this node has granted. Each
	// bucket's shared permits are granted by one node, its owner.
	Shared int `expr:"shared"`
}

// NodeState is a node's view of the cluster.
type NodeState struct {
	Version int `expr:"version"`
	// Leader is the name of the leader, or "" if the node knows of no leader.
	Leader string `expr:"leader"`
	// RulesVersion is the version of the cluster state at the node's last refresh of its auto-tagging rules.
	RulesVersion int `expr:"rules_version"`
	// Members is the number of nodes in this node's applied cluster state, including itself.
	Members int `expr:"members"`
}
