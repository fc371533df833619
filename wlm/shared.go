package wlm

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
)

// Owners sends messages to the nodes that own the buckets of shared limits. Each bucket
// has one owner, which counts its permits for all coordinators.
type Owners interface {
	// Acquire asks an owner for a permit and waits for the answer, but not for long. If
	// a grant comes after that, it is given back.
	Acquire(ctx context.Context, owner string, r SharedRequest) (SharedAnswer, error)
	// Release gives a permit back. It is sent once, and nobody waits for the answer.
	Release(owner string, r SharedRequest)
}

// SharedRequest is a coordinator's message to the owner of a bucket, to get a permit or
// to give it back. Like OpenSearch's, it has the bucket's key as text, and with it the
// name of the user or role.
type SharedRequest struct {
	Bucket string        `json:"bucket_key"`
	Limit  int           `json:"shared_limit"`
	Permit string        `json:"permit_id"` // unique, also after a restart of the coordinator
	TTL    time.Duration `json:"ttl_nanos"`
	Node   string        `json:"coordinator_node_id"`
	Search string        `json:"coordinator_task_id"` // the name of the search in steps
}

// SharedAnswer is an owner's answer. If neither field is set, the bucket is full.
type SharedAnswer struct {
	Granted  bool `json:"granted"`
	NotOwner bool `json:"not_owner"` // in the view of the node that was asked
}

// SharedTTL is the time after which an owner asks whether a permit is still in use.
const SharedTTL = 5 * time.Minute

// What the detail of an event of step [probe.SharedAnswered] can be.
const (
	SharedGranted  = "granted"
	SharedFull     = "full"
	SharedNotOwner = "not the owner"
	SharedSilent   = "no answer"
)

// text returns the key of a bucket as OpenSearch sends it to the bucket's owner.
func (k *bucketKey) text() string { return k.group + ":" + string(k.by) + ":" + k.value }

// keyOf is the inverse of text. Neither ids of groups nor dimensions have a colon.
func keyOf(text string) bucketKey {
	group, rest, _ := strings.Cut(text, ":")
	by, value, _ := strings.Cut(rest, ":")
	return bucketKey{group, cluster.Attribute(by), value}
}

// sharedHash identifies a shared bucket in steps. It is not the hash of the node's own
// bucket for the same key.
func (k *bucketKey) sharedHash(seed uint64) uint64 { return k.hash(^seed) }

// OwnerOf returns which of some nodes owns a bucket, or "" if there are none: the one with
// the highest hash of both. If a node leaves, only its own buckets move, as on
// OpenSearch's ring.
func OwnerOf(bucket string, nodes []string) (owner string) {
	var highest uint64
	for _, node := range nodes {
		k := bucketKey{group: node, value: bucket}
		h := k.hash(0)
		h = (h ^ h>>33) * 0xff51afd7ed558ccd // murmur3's last step: FNV mixes the last bytes badly
		h ^= h >> 33
		if owner == "" || h > highest || h == highest && node < owner {
			owner, highest = node, h
		}
	}
	return owner
}

// ownerOf returns the owner of a bucket in the view of this node, or "" if no node can own
// one. While a node comes or goes, others can have another view.
func (t *Throttle) ownerOf(bucket string) string {
	if names := t.canOwn.Load(); names != nil {
		return OwnerOf(bucket, *names)
	}
	return ""
}

// sharedPermit is a permit of a shared bucket that a search of this node holds.
type sharedPermit struct {
	owners  Owners
	owner   string
	request SharedRequest
}

// Started returns when the throttle was created, in epoch nanoseconds. Once the cluster state has a
// later [cluster.Node.Started] for this node, owners free the throttle's shared permits.
func (t *Throttle) Started() int64 { return t.started }

// newPermitID returns NODE/STARTED/NUMBER.
func (t *Throttle) newPermitID() string {
	return t.Node + "/" + strconv.FormatInt(t.started, 36) + "/" + strconv.FormatUint(t.asked.Add(1), 10)
}

// started returns the [Throttle.Started] of a permit's coordinator, or 0 if its ID has none.
func (r *SharedRequest) started() int64 {
	text, _, _ := strings.Cut(strings.TrimPrefix(r.Permit, r.Node+"/"), "/")
	started, _ := strconv.ParseInt(text, 36, 64)
	return started
}

// acquireShared asks the owner of a's bucket for a permit for p. It returns what the
// owner said.
func (t *Throttle) acquireShared(ctx context.Context, a *attempt, p *Permit) (said string) {
	bucket := a.key.text()
	s := &sharedPermit{t.Owners, t.ownerOf(bucket), SharedRequest{
		Bucket: bucket, Limit: a.limit, Permit: t.newPermitID(), TTL: SharedTTL, Node: t.Node, Search: a.search,
	}}
	t.reportStep(a, probe.SharedAsk, 0)
	t.permits.use(s.request.Permit, true)
	answer, err := s.owners.Acquire(ctx, s.owner, s.request)
	switch {
	case err != nil:
		said = SharedSilent
	case answer.NotOwner:
		said = SharedNotOwner
	case answer.Granted:
		said = SharedGranted
		p.ledger, p.shared, p.hash = &t.permits, s, a.hash
	default:
		said = SharedFull
	}
	if said != SharedGranted {
		t.permits.use(s.request.Permit, false)
	}
	if t.Probe.On() {
		e := a.event(probe.SharedAnswered, 0)
		e.Detail = said
		t.Probe.At(e)
	}
	return said
}

// use records whether a search of this node holds or asks for a shared permit.
func (l *ledger) use(permit string, used bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !used {
		delete(l.shared, permit)
		return
	}
	if l.shared == nil {
		l.shared = map[string]bool{}
	}
	l.shared[permit] = true
}

// InUse reports which of some shared permits the searches of this node still use. Owners
// ask for it about old permits, as they may have missed a release.
func (t *Throttle) InUse(permits []string) []bool {
	t.permits.mu.Lock()
	defer t.permits.mu.Unlock()
	used := make([]bool, len(permits))
	for i, id := range permits {
		used[i] = t.permits.shared[id]
	}
	return used
}
