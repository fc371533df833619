package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/internal/goruntime/toolchain"
)

func newRebuild(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "rebuild [CLONE]",
		Short: "Recompile this binary so that the same seed always gives the same run",
		Long: `Recompile wlmsim so that the same seed always gives exactly the same run, and replace this
binary with the result. You need this only if you installed wlmsim with "go install ./cmd/wlmsim". A
binary from "make install" is already deterministic, unless make reported that it could not patch your
version of Go.`,
		Example: `  wlmsim rebuild                # use the source that this binary was built from
  wlmsim rebuild ~/src/wlmsim   # use the source in another clone`,
		Annotations: map[string]string{detailsKey: rebuildDetails},
		Args:        atMostOne("directory"),
		RunE: func(c *cobra.Command, args []string) error {
			source, err := sourceToRebuild(c.Context(), args)
			if err == nil {
				err = rebuild(c.Context(), s, source)
			}
			if errors.Is(err, exec.ErrNotFound) {
				return errors.New("rebuild needs Go on the PATH: see https://go.dev/doc/install")
			}
			return errors.Join(err, c.Context().Err())
		},
	}
}

func sourceToRebuild(ctx context.Context, args []string) (toolchain.Source, error) {
	if len(args) == 0 {
		source, err := toolchain.OwnSource(ctx)
		if err != nil {
			err = fmt.Errorf("find the source: %w\nname a clone of the repository: wlmsim rebuild CLONE", err)
		}
		return source, err
	}
	source, err := toolchain.Checkout(args[0])
	if err != nil {
		err = usageError{err}
	}
	return source, err
}

func rebuild(ctx context.Context, s streams, source toolchain.Source) error {
	self, err := installedPath()
	if err != nil {
		return err
	}

	// The new binary is built next to the old one, because a rename works only within one file system.
	staging, err := os.MkdirTemp(filepath.Dir(self), ".wlmsim-rebuild-")
	if err != nil {
		return fmt.Errorf("replace %s: %w", self, err)
	}
	defer os.RemoveAll(staging)

	if source.InForeignWorkspace(ctx) {
		// Turn off the workspace for every go command below, and not only for the build, because a go.work file
		// also selects the toolchain.
		if err := os.Setenv("GOWORK", "off"); err != nil {
			return err
		}
	}
	t, err := toolchain.Find(ctx, "go", source.Dir)
	if err != nil {
		return err
	}
	if err := t.Patch(filepath.Join(staging, "overlay")); err != nil {
		return err
	}

	fmt.Fprintf(s.err, "compiling %s; this can take a few minutes\n", source.Dir)
	for {
		install := t.Command(ctx, "install", source.Package)
		install.Dir = source.Dir
		install.Stderr = s.err
		install.Env = append(install.Env, "GOBIN="+staging)
		err := install.Run()
		if err == nil {
			break
		}
		retry, unfit := t.Diagnose(ctx, filepath.Join(staging, "overlay"))
		if !retry {
			return errors.Join(fmt.Errorf("go install %s: %w", source.Package, err), unfit)
		}
	}

	if err := replaceBinary(self, filepath.Join(staging, "wlmsim")); err != nil {
		return err
	}
	fmt.Fprintf(s.err, "%s is now the deterministic build\n", self)
	return nil
}

// installedPath returns the path of the running binary, with symbolic links resolved. It fails for a
// temporary binary of `go run`, which there is no point in replacing.
func installedPath() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	if strings.Contains(filepath.ToSlash(self), "/go-build") {
		return "", usageError{errors.New(
			"cannot replace a temporary binary created by go run: install wlmsim with make install first")}
	}
	return filepath.EvalSymlinks(self)
}

func replaceBinary(self, built string) error {
	if runtime.GOOS != "windows" {
		return os.Rename(built, self)
	}
	// Move the old binary aside first, because Windows can rename a running binary, but not overwrite it.
	if err := os.Rename(self, self+".old"); err != nil {
		return err
	}
	if err := os.Rename(built+".exe", self); err != nil {
		return errors.Join(err, os.Rename(self+".old", self))
	}
	return nil
}
