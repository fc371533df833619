package control

import (
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/digest"
)

// Digester computes the digests of a node's states. It remembers the last one, since the status
// is polled far more often than the state changes. The zero value is ready to use.
type Digester struct{ last atomic.Pointer[digested] }

type digested struct {
	state  *cluster.State
	digest string
}

// of returns [digest.Of] a state.
func (d *Digester) of(state *cluster.State) string {
	last := d.last.Load()
	if last == nil || last.state != state {
		last = &digested{state, digest.Of(state)}
		d.last.Store(last)
	}
	return last.digest
}

// describeDivergence returns "" unless two nodes have different states under one version. It
// then lists the nodes of that version, each with its digest, so that the odd one shows.
func (s *Status) describeDivergence() string {
	first, nodes := map[uint64]string{}, map[uint64][]string{} // by version
	var version uint64
	for _, n := range s.Nodes {
		if n.Report == nil || n.Digest == "" {
			continue
		}
		first[n.Published] = cmp.Or(first[n.Published], n.Digest)
		nodes[n.Published] = append(nodes[n.Published], n.Name+" has "+n.Digest)
		if n.Digest != first[n.Published] {
			version = n.Published
		}
	}
	if version == 0 {
		return ""
	}
	return fmt.Sprintf("the replicas have diverged: under version %d, the digests of the state differ (%s); "+
		"stop a wrong node and move its data directory aside, one node at a time, while a majority of the voters is healthy", version, strings.Join(nodes[version], ", "))
}
