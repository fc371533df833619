//go:build unix

package cli

import "os"

// supportsEscapes reports whether a terminal understands the escape sequences for colours and
// for erasing a line.
func supportsEscapes(*os.File) bool { return os.Getenv("TERM") != "dumb" }
