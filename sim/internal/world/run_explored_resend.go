package world

import "github.com/wlmsim/wlmsim/sim/node"

// Explored nodes always detect failures fast; see [scenarioCluster.failureDetection]. But sending a change again
// after its leader's crash needs none of OpenSearch's timeouts, so they do that as they would in a run of the file.

// resendsInExploration reports whether the cluster is explored, and sends a change again after its leader's crash.
func (sc *scenarioCluster) resendsInExploration() bool {
	return sc.w.mode.scheduled && sc.chosenDetection() == node.DetectOpenSearch
}

// resendAfter is [node.Config.ResendAfter] for an explored node. It reports whether the leader's process has crashed.
// In a run, a node waits a second for that news whenever it loses a leader. An explored node is spared the wait if
// there is no such news, because the time would pass outside the schedule's control.
func (sc *scenarioCluster) resendAfter(leader string, started int64) bool {
	inc := sc.w.member(leader).current.Load()
	if inc != nil && inc.node.Throttle().Started() == started {
		return false
	}
	sc.lostCopyInCrash.Store(true)
	return true
}

// LostCopyInCrash reports whether an explored node has lost an update or deletion in its leader's crash, and has kept
// the client waiting in order to send it again.
func (c *Cluster) LostCopyInCrash() bool { return c.w.local.lostCopyInCrash.Load() }
