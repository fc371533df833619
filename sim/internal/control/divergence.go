package control

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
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
	digest := fmt.Sprintf("%.6x", sha256.Sum256(append(records, trouble...)))
	d.last.Store(&digested{state, digest})
	return digest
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
