package wlm

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// BucketUsage is the number of permits in use in one bucket.
type BucketUsage struct {
	Group     string            `json:"group"` // Group is the group's ID.
	By        cluster.Attribute `json:"by"`
	Principal string            `json:"principal"` // Principal is the user or role, or "" for the whole group.
	// Shared is true for a cluster-wide bucket (shared_limit) whose permits this node has granted, and
	// false for a local one (node_limit).
	Shared  bool `json:"shared"`
	Held    int  `json:"held"`
	Waiting int  `json:"waiting,omitzero"` // Waiting counts the searches in the bucket's request queue.
}

// Buckets returns the buckets in use on this node, the fullest first. The list is never nil.
func (t *Throttle) Buckets() []BucketUsage {
	all := []BucketUsage{}
	add := func(key bucketKey, shared bool, held, waiting int) {
		if held+waiting > 0 {
			all = append(all, BucketUsage{key.group, key.by, key.principal, shared, held, waiting})
		}
	}
	t.permits.mu.Lock()
	waiting := t.permits.queues.lengthsLocked()
	for key, b := range t.permits.buckets {
		add(key, false, b.held, waiting[key])
		delete(waiting, key)
	}
	t.permits.mu.Unlock()
	for key, n := range waiting { // During a registration lag, a bucket can have waiters but no holder.
		add(key, false, 0, n)
	}
	t.owned.mu.Lock()
	for name, grants := range t.owned.buckets {
		add(parseBucketKey(name), true, len(grants), 0)
	}
	t.owned.mu.Unlock()
	slices.SortStableFunc(all, func(a, b BucketUsage) int {
		return cmp.Or(
			b.Held-a.Held,
			b.Waiting-a.Waiting,
			cmp.Compare(a.Group, b.Group),
			cmp.Compare(a.By, b.By),
			cmp.Compare(a.Principal, b.Principal),
		)
	})
	return all
}

// GroupPermits counts the permits that the searches of a group hold.
type GroupPermits struct {
	Group   string `json:"-"`       // Group is the group's ID.
	Buckets int    `json:"buckets"` // Buckets counts the local buckets with at least one permit.
	Held    int    `json:"held"`
	// Shared counts the permits under the group's cluster-wide shared_limit that this node has granted,
	// to searches on any node.
	Shared  int `json:"shared,omitzero"`
	Waiting int `json:"waiting,omitzero"` // Waiting counts the searches in the group's request queues.
}

// Permits counts the permits in use per workload group, sorted by group ID. It includes the local permits of
// this node's searches, and the shared permits that this node has granted. Groups with neither, and without a
// waiting search, are left out.
func (t *Throttle) Permits() []GroupPermits {
	// Start from an empty slice, not nil, so that the web console gets [] and not null in its JSON.
	sums := []GroupPermits{}
	positions, last := map[string]int{}, 0
	sumOf := func(group string) *GroupPermits {
		// A run can count thousands of buckets at each change. Most belong to one group, so this saves their lookups.
		if len(sums) > 0 && sums[last].Group == group {
			return &sums[last]
		}
		var known bool
		if last, known = positions[group]; !known {
			last, positions[group] = len(sums), len(sums)
			sums = append(sums, GroupPermits{Group: group})
		}
		return &sums[last]
	}
	t.permits.mu.Lock()
	for key, b := range t.permits.buckets {
		if b.held > 0 {
			g := sumOf(key.group)
			g.Buckets++
			g.Held += b.held
		}
	}
	for key, n := range t.permits.queues.lengthsLocked() {
		sumOf(key.group).Waiting += n
	}
	t.permits.mu.Unlock()
	t.owned.mu.Lock()
	for name, grants := range t.owned.buckets {
		if len(grants) > 0 {
			sumOf(parseBucketKey(name).group).Shared += len(grants)
		}
	}
	t.owned.mu.Unlock()
	slices.SortFunc(sums, func(a, b GroupPermits) int { return cmp.Compare(a.Group, b.Group) })
	return sums
}

// ReleasedAgain returns how often a permit was released twice. That is harmless, but shows a bug in the caller.
func (t *Throttle) ReleasedAgain() uint64 {
	t.permits.mu.Lock()
	defer t.permits.mu.Unlock()
	return t.permits.doubleReleases
}

// Entries returns the number of buckets, request queues and shared permits that the throttle keeps in
// memory. It is 0 when no search is running and no shared permit is granted.
func (t *Throttle) Entries() int {
	t.permits.mu.Lock()
	inLedger := len(t.permits.buckets) + len(t.permits.sharedInUse) + len(t.permits.queues.lengthsLocked())
	t.permits.mu.Unlock()
	t.owned.mu.Lock()
	defer t.owned.mu.Unlock()
	return inLedger + len(t.owned.buckets)
}
