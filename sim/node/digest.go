package node

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// DigestOf returns a digest that is equal for equal states, or "" if a state cannot be encoded. It
// leaves out the cluster ID, which is set without a new version.
func DigestOf(state *cluster.State) string {
	var text bytes.Buffer
	if cluster.EncodeState(&text, state) != nil {
		return "" // The error is dropped here. The Raft replica reports it when it takes a snapshot.
	}
	// Skip the first line, which has the version, the injected failure and the cluster ID. Of those, only the
	// injected failure is added to the digest.
	_, records, _ := bytes.Cut(text.Bytes(), []byte("\n"))
	trouble, _ := json.Marshal(state.Trouble(time.Time{})) // This cannot fail, since EncodeState has just encoded it.
	return fmt.Sprintf("%.6x", sha256.Sum256(append(records, trouble...)))
}
