package toolchaintest

import (
	"os"
	"strings"
)

// NormalEnv returns the environment for a go command that builds without the overlay. Its GOFLAGS has the flags
// that were set when make or go test was started, followed by moreFlags. The command can thus reuse what the
// developer's normal builds have compiled. With any other compiler flag, Go would compile the standard library and
// all dependencies again.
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
