package world

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/replica"
)

// declareMembers tells the members of a new simulated cluster that they start together.
func (w *world) declareMembers() {
	declared := make([]replica.Server, len(w.members))
	for i, m := range w.members {
		declared[i] = replica.Server{Name: m.name, ID: m.id, Address: m.raftAddress()}
		m.declared = declared
	}
}

// awaitFormed waits until every node of a new cluster is ready and knows all others.
func (w *world) awaitFormed() error {
	ctx, cancel := context.WithTimeout(context.Background(), w.settleBound())
	defer cancel()
	var dials sync.WaitGroup
	defer dials.Wait()
	for i, m := range w.members {
		dials.Go(func() { m.connect(ctx, w.members[:min(i, maxSeeds)]) })
	}
	if err := w.awaitReady(); err != nil {
		return err
	}
	for _, m := range w.members {
		for len(m.current.Load().node.Members()) < len(w.members) {
			if ctx.Err() != nil {
				return fmt.Errorf("node %s did not know all other nodes within %v of starting", m.name, w.settleBound())
			}
			time.Sleep(time.Millisecond)
		}
	}
	return nil
}

// connect opens the pooled connections that joins through other members would leave behind,
// so that the first messages to them need no handshake.
func (m *member) connect(ctx context.Context, others []*member) {
	for _, other := range others {
		if conn, err := m.host.DialPooled(ctx, other.gossipAddress()); err == nil { // otherwise the first message dials
			_ = conn.Close() // nothing was written
		}
	}
}
