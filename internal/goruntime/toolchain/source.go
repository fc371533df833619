package toolchain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// Source says how to build wlmsim: run "go install" with the argument Package in the directory Dir.
type Source struct{ Dir, Package string }

// Checkout returns the source in a clone of the repository.
func Checkout(dir string) (Source, error) {
	if !exists(filepath.Join(dir, "cmd", "wlmsim", "main.go")) {
		return Source{}, fmt.Errorf("%s is not a clone of wlmsim: it has no cmd/wlmsim", dir)
	}
	return Source{Dir: dir, Package: "./cmd/wlmsim"}, nil
}

// OwnSource returns the source of the running binary: the clone that it was built in if
// that still exists, or else its version of the module, downloaded if necessary.
func OwnSource(ctx context.Context) (Source, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Source{}, errors.New("this binary has no build information")
	}
	_, file, _, _ := runtime.Caller(0)
	if info.Main.Sum == "" && filepath.IsAbs(file) { // only a downloaded module has a checksum
		if source, err := Checkout(moduleRoot(file)); err == nil {
			return source, nil
		}
	}
	version := info.Main.Version
	if !strings.HasPrefix(version, "v") || strings.HasSuffix(version, "+dirty") {
		return Source{}, errors.New("this binary records neither an existing clone nor an unmodified commit")
	}
	var module struct{ Dir string }
	err := query(ctx, &module, "go", "-C", os.TempDir(), "mod", "download", "-json", info.Main.Path+"@"+version)
	if err != nil {
		return Source{}, err
	}
	return Source{Dir: module.Dir, Package: info.Path + "@" + version}, nil
}

// moduleRoot returns the closest directory above a file that has a go.mod, or else the root directory.
func moduleRoot(file string) string {
	dir := filepath.Dir(file)
	for !exists(filepath.Join(dir, "go.mod")) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return dir
}

// InForeignWorkspace reports whether the source lies below a go.work that does not use it. Go then builds it
// only with GOWORK=off.
func (s Source) InForeignWorkspace(ctx context.Context) bool {
	found := func(env ...string) bool {
		list := exec.CommandContext(ctx, "go", "-C", s.Dir, "list", "-find", "./cmd/wlmsim")
		list.Env = append(os.Environ(), env...)
		return list.Run() == nil
	}
	return !found() && found("GOWORK=off")
}
