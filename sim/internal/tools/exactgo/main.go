package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/toolchain"
)

func main() {
	log.SetFlags(0)
	command := flag.String("go", "go", "the go command")
	fallback := flag.Bool("fallback", false, "make a normal build if the overlay does not fit the toolchain")
	platform := flag.String("platform", "", "cross-compile for OS/ARCH")
	flag.Parse()
	if flag.NArg() == 0 {
		log.Fatal("usage: exactgo [flags] build|install|test ARG...")
	}
	c, err := exactCommand(context.Background(), *command, flag.Args())
	if err != nil && !*fallback {
		log.Fatal(err)
	}
	if err != nil {
		log.Printf("%v\nmaking a normal build, whose seeds are not exact; for an exact one: GOTOOLCHAIN=%s make %s", err, toolchain.Supported, flag.Arg(0))
		c = exec.Command(*command, flag.Args()...)
	}
	if goos, goarch, ok := strings.Cut(*platform, "/"); ok {
		c.Env = append(c.Environ(), "GOOS="+goos, "GOARCH="+goarch)
	}
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	if err := c.Run(); err != nil {
		log.Fatal(err)
	}
}

func exactCommand(ctx context.Context, command string, args []string) (*exec.Cmd, error) {
	t, err := toolchain.Find(ctx, command, ".")
	if err != nil {
		return nil, err
	}
	if args[0] == "test" {
		err := t.PatchForTests(ctx, "bin/_overlay")
		return t.TestCommand(ctx, "test", args[1:]...), err
	}
	if err := t.Patch("bin/_overlay"); err != nil {
		return nil, err
	}
	// An anchor can match and mean something else.
	if out, err := t.Command(ctx, "build", "context", "net/http").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compile the overlay: %w\n%s", err, out)
	}
	return t.Command(ctx, args[0], args[1:]...), nil
}
