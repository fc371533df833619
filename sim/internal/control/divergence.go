package control

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// Digester computes the digests of a node's states. It remembers the last one, since the status
// is polled far more often than the state changes. The zero value is ready to use.
type Digester struct{ last atomic.Pointer[digested] }

type digested struct {
	state  *cluster.State
	digest string
}

// of returns a digest that is equal for equal states, or "" if a state cannot be encoded. It
// leaves out the cluster ID, which is set without a new version.
func (d *Digester) of(state *cluster.State) string {
	if last := d.last.Load(); last != nil && last.state == state {
		return last.digest
	}
	var text bytes.Buffer
	if cluster.EncodeState(&text, state) != nil {
		return "" // the replica reports this when it takes a snapshot
	}
	_, records, _ := bytes.Cut(text.Bytes(), []byte("\n")) // the first line has the version, the injected failure and the ID
	trouble, _ := json.Marshal(state.Trouble(time.Time{})) // it was just encoded
	digest := fmt.Sprintf("%.8x", sha256.Sum256(append(records, trouble...)))
	d.last.Store(&digested{state, digest})
	return digest
}

// describeDivergence names two nodes that have different states under one version, if any.
func (s *Status) describeDivergence() string {
	byVersion := map[uint64]NodeStatus{}
	for _, n := range s.Nodes {
		if n.Report == nil || n.Digest == "" {
			continue
		}
		if other, seen := byVersion[n.Published]; seen && other.Digest != n.Digest {
			return fmt.Sprintf("the replicas have diverged: %s and %s have different states under version %d; "+
				"stop the one that is wrong and move its data directory aside, one node at a time, while a majority of the voters is healthy", other.Name, n.Name, n.Published)
		}
		byVersion[n.Published] = n
	}
	return ""
}
