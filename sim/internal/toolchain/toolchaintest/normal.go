package toolchaintest

import (
	"os"
	"strings"
)

// NormalEnv returns the environment for a go command without the overlay, with more words in GOFLAGS. It has the
// flags that the caller of make or go test has chosen, so the command reuses what their normal builds have compiled.
// Any other flag for the compiler would make Go compile the standard library and all dependencies again.
func NormalEnv(moreFlags ...string) []string {
	flags := os.Getenv("GOFLAGS")
	env := os.Environ()
	// This undoes [toolchain.Toolchain.SharedCommand], which puts its flags around the caller's.
	if beforeOverlay, _, shared := strings.Cut(flags, ` "-overlay=`); shared {
		flags = strings.TrimPrefix(beforeOverlay, "-gcflags=all=-dwarf=false")
		env = append(env, "CGO_ENABLED=")
	}
	return append(env, "GOFLAGS="+strings.TrimSpace(flags+" "+strings.Join(moreFlags, " ")))
}
