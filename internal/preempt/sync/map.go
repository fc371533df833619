package sync

import (
	"sync"

	"github.com/wlmsim/wlmsim/internal/preempt"
)

// Map is a preemptible [sync.Map].
type Map struct{ std sync.Map }

// Load is [sync.Map.Load].
func (m *Map) Load(key any) (value any, ok bool) {
	preempt.Before(preempt.Load)
	return m.std.Load(key)
}

// Store is [sync.Map.Store].
func (m *Map) Store(key, value any) {
	preempt.Before(preempt.Store)
	m.std.Store(key, value)
}

// Delete is [sync.Map.Delete].
func (m *Map) Delete(key any) {
	preempt.Before(preempt.Store)
	m.std.Delete(key)
}

// Clear is [sync.Map.Clear].
func (m *Map) Clear() {
	preempt.Before(preempt.Store)
	m.std.Clear()
}

// Swap is [sync.Map.Swap].
func (m *Map) Swap(key, value any) (previous any, loaded bool) {
	preempt.Before(preempt.Swap)
	return m.std.Swap(key, value)
}

// LoadAndDelete is [sync.Map.LoadAndDelete].
func (m *Map) LoadAndDelete(key any) (value any, loaded bool) {
	preempt.Before(preempt.Swap)
	return m.std.LoadAndDelete(key)
}

// LoadOrStore is [sync.Map.LoadOrStore].
func (m *Map) LoadOrStore(key, value any) (actual any, loaded bool) {
	preempt.Before(preempt.CompareAndSwap)
	return m.std.LoadOrStore(key, value)
}

// CompareAndSwap is [sync.Map.CompareAndSwap].
func (m *Map) CompareAndSwap(key, old, next any) bool {
	preempt.Before(preempt.CompareAndSwap)
	return m.std.CompareAndSwap(key, old, next)
}

// CompareAndDelete is [sync.Map.CompareAndDelete].
func (m *Map) CompareAndDelete(key, old any) bool {
	preempt.Before(preempt.CompareAndSwap)
	return m.std.CompareAndDelete(key, old)
}

// Range is [sync.Map.Range].
func (m *Map) Range(f func(key, value any) bool) {
	preempt.Before(preempt.Load)
	m.std.Range(f)
}
