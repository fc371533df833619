//go:build !unix

package securedir

import "io/fs"

// copyOwner does nothing where a new file gets its access rights from its directory.
func copyOwner(string, fs.FileInfo) {}
