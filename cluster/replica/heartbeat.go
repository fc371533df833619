package replica

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// pacedTransport sends fewer heartbeats to non-voters. Raft sends each server five to ten
// per heartbeat timeout, which is most of the work of an idle cluster. A non-voter neither
// starts elections nor counts for the leader's lease, so two or three are enough.
type pacedTransport struct {
	*raft.NetworkTransport
	replica *Replica
	least   time.Duration // of a heartbeat to a non-voter, including its round trip
}

func (r *Replica) paceHeartbeats(t *raft.NetworkTransport) pacedTransport {
	timeout := min(r.cfg.raftConfig().HeartbeatTimeout, time.Second) // the non-voter may have the default
	return pacedTransport{t, r, timeout / 4}
}

// AppendEntries implements [raft.Transport]. To raft, the pause is a slow response.
// Entries are sent by another goroutine and do not wait for it.
func (t pacedTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	start := time.Now()
	err := t.NetworkTransport.AppendEntries(id, to, request, response)
	heartbeat := request.PrevLogEntry == 0 && len(request.Entries) == 0 && request.LeaderCommitIndex == 0
	if err == nil && heartbeat && t.isNonvoter(id) {
		select {
		case <-time.After(t.least - time.Since(start)):
		case <-t.replica.done:
		}
	}
	return err
}

func (t pacedTransport) isNonvoter(id raft.ServerID) bool {
	started := t.replica.disk.raft.Load()
	return started != nil && slices.ContainsFunc(started.GetConfiguration().Configuration().Servers, func(s raft.Server) bool {
		return s.ID == id && s.Suffrage == raft.Nonvoter
	})
}
