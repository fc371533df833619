package control

import (
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/node"
)

// Digester computes the digests of a node's states. It remembers the last one, since the status
// is polled far more often than the state changes. The zero value is ready to use.
type Digester struct{ last atomic.Pointer[digested] }

type digested struct {
	state            *cluster.State
	digest, encoding string
}

// of returns a state's digest (see [node.DigestOf]), and this build's [node.StateEncoding].
func (d *Digester) of(state *cluster.State) (stateDigest, encoding string) {
	last := d.last.Load()
	if last == nil || last.state != state {
		last = &digested{state, node.DigestOf(state), node.StateEncoding()}
		d.last.Store(last)
	}
	return last.digest, last.encoding
}

// describeDivergence returns "" unless two nodes have different cluster states under the same version. It then
// lists every node at that version with its digest, so that the reader can see which node differs. Nodes are
// compared only if their builds encode states alike; see [node.StateEncoding].
func (s *Status) describeDivergence() string {
	type cohort struct {
		version  uint64
		encoding string
	}
	first, nodes := map[cohort]string{}, map[cohort][]string{}
	var diverged cohort
	for _, n := range s.Nodes {
		if n.Report == nil || n.Digest == "" {
			continue
		}
		c := cohort{n.Published, n.Encoding}
		first[c] = cmp.Or(first[c], n.Digest)
		nodes[c] = append(nodes[c], n.Name+" has "+n.Digest)
		if n.Digest != first[c] {
			diverged = c
		}
	}
	if diverged.version == 0 {
		return ""
	}
	return fmt.Sprintf("the replicas have diverged: under version %d, the digests of the state differ (%s); "+
		"stop a wrong node and move its data directory aside, one node at a time, while a majority of the voters is healthy",
		diverged.version, strings.Join(nodes[diverged], ", "))
}
