package wlm

import (
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
)

// notifiedState holds the last cluster state that the throttle's listener has seen. As in OpenSearch, a group's
// resource limits and the resiliency mode that governs them come from this state. So a change of them is late by the
// registration lag.
//
// The explorer does not preempt here. An exploration records no CPU or memory usage, so the value decides nothing
// in it, and further steps would invalidate the saved schedules.
type notifiedState struct{ current atomic.Pointer[cluster.State] }

func (n *notifiedState) load() *cluster.State   { return n.current.Load() }
func (n *notifiedState) store(s *cluster.State) { n.current.Store(s) }
