//go:build !exact

package exact

// Enabled tells whether the program was built with the overlay and the tag.
const Enabled = false

func switchOn(uint64, Options) {}
func switchOff()               {}
func switchRandom()            {}
