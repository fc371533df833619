//go:build !exact

package exact

// Enabled tells whether the program was built with the overlay and the tag.
const Enabled = false

func switchOn(seed uint64, _ Options) { seedGlobalSource(seed) }
func switchOff()                      {}
func switchRandom()                   {}
