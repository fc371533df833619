//go:build !exact

package exact

// Enabled reports whether this is the deterministic build, which has the overlay and the build tag "exact".
const Enabled = false

func switchOn(seed uint64) { seedGlobalSource(seed) }
func switchOff()           {}
func switchRandom()        {}
