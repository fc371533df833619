package wlm

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// BucketUsage is the number of permits in use in one bucket.
type BucketUsage struct {
	Group     string            `json:"group"` // id
	By        cluster.Attribute `json:"by"`
	Principal string            `json:"principal"` // user or role; "" for the whole group
	Shared    bool              `json:"shared"`    // of a shared limit; this node is its owner
	Held      int               `json:"held"`
}

// Buckets returns the buckets in use on this node, the fullest first. The list is never nil.
func (t *Throttle) Buckets() []BucketUsage {
	all := []BucketUsage{}
	add := func(key bucketKey, shared bool, held int) {
		if held > 0 {
			all = append(all, BucketUsage{key.group, key.by, key.value, shared, held})
		}
	}
	t.permits.mu.Lock()
	for key, b := range t.permits.buckets {
		add(key, false, b.held)
	}
	t.permits.mu.Unlock()
	t.owned.mu.Lock()
	for name, grants := range t.owned.buckets {
		add(keyOf(name), true, len(grants))
	}
	t.owned.mu.Unlock()
	slices.SortStableFunc(all, func(a, b BucketUsage) int {
		return cmp.Or(b.Held-a.Held, cmp.Compare(a.Group, b.Group), cmp.Compare(a.By, b.By), cmp.Compare(a.Principal, b.Principal))
	})
	return all
}
