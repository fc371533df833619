package wlm

// Entries returns the number of buckets and shared permits that the throttle keeps in
// memory. It is 0 when no search is running and no shared permit is granted.
func (t *Throttle) Entries() int {
	t.permits.mu.Lock()
	own := len(t.permits.buckets) + len(t.permits.shared)
	t.permits.mu.Unlock()
	t.owned.mu.Lock()
	defer t.owned.mu.Unlock()
	return own + len(t.owned.buckets)
}
