package rest

import (
	"net/http"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/preempt"
)

// These warnings have no commas, because some clients split the header at them.
const (
	noManagerWarning = "there is no cluster manager: wlmsim responded from this node's state " +
		"but OpenSearch would wait for one and then return 503"
	unknownShardsWarning = "there is no cluster manager to tell whether a shard is lost: wlmsim serves all documents " +
		"but OpenSearch would return 503 for those of a lost shard"
	eventsWarning = "wlmsim did not evaluate [wait_for_events]: updates may still be queued on the cluster manager"
)

// handleInCondition calls a route's handler, and warns if the cluster is in a condition whose effect on the
// request wlmsim does not simulate. [Config.Strict] never makes that an error, since the request is not at
// fault.
func (c *call) handleInCondition(r *route, handle func(*call) error) error {
	if c.config.QueuesUpdates && c.query.Has("wait_for_events") {
		c.warn(eventsWarning)
	}
	if c.conditionWarning(r) == "" {
		return handle(c)
	}
	err := handle(c)
	if err != nil {
		// A 503 is what OpenSearch returns too, and an invalid request fails in any condition.
		if status, _ := answerTo(err); status == http.StatusServiceUnavailable || status == http.StatusBadRequest {
			return err
		}
	}
	// Look again, since the handler may have waited until the condition ended, as wait_for_status does.
	if warning := c.conditionWarning(r); warning != "" {
		c.warn(warning)
	}
	return err
}

// conditionWarning says why OpenSearch might fail the request right now, or returns "". It only decides on
// a header, so its reads give the schedule explorer no points of preemption.
func (c *call) conditionWarning(r *route) string {
	if r.documents != noDocuments {
		return c.lostShardWarning(r.documents)
	}
	if c.needsManager(r) && !c.knowsLeader() {
		return noManagerWarning
	}
	return ""
}

func (c *call) knowsLeader() bool { return preempt.Unpreempted(c.config.Cluster.Status).Leader != "" }

// needsManager reports whether OpenSearch sends the request to the cluster manager.
func (c *call) needsManager(r *route) bool {
	if r.bypassesManager || !r.accepts("cluster_manager_timeout") {
		return false
	}
	return !c.isRead(r) || !c.flag("local", false)
}

// lostShardWarning returns a warning if a shard that the request may need has no live copy, or else "".
func (c *call) lostShardWarning(scope documentScope) string {
	v := preempt.Unpreempted(c.clusterView)
	indices := v.state.Indices()
	if scope == documentsOfPath {
		// With these options there is no error. The handler reports a missing index.
		indices, _ = v.state.MatchIndicesBy(c.vars.get("index"), cluster.IndexOptions{IgnoreUnavailable: true})
	}
	for _, x := range indices {
		if v.count(x).lost > 0 {
			return "index [" + shorten(x.Name) + "] has lost a shard: wlmsim still serves its documents " +
				"but OpenSearch would return 503 for them"
		}
	}
	if v.status.Leader == "" {
		return unknownShardsWarning
	}
	return ""
}
