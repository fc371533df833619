package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/term"
)

// promptPassword reads a user's password from a terminal, without echo. After Ctrl-C or SIGTERM, it
// restores the terminal and returns [context.Canceled]. The command must then exit, because the read
// itself cannot be cancelled.
func promptPassword(ctx context.Context, terminal *os.File, out io.Writer, user string) (string, error) {
	// Usually a second signal kills the process. Here that would leave the echo off.
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	fd := int(terminal.Fd())
	original, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	fmt.Fprintf(out, "password for %s: ", user)
	defer fmt.Fprintln(out)
	var password []byte
	read := make(chan error, 1)
	go func() {
		var err error
		password, err = term.ReadPassword(fd)
		read <- err
	}()
	select {
	case err := <-read:
		return string(password), err
	case <-ctx.Done():
		awaitEchoOff(fd, original)
		_ = term.Restore(fd, original) // It fails only if the terminal is gone.
		return "", fmt.Errorf("interrupted at the password prompt: %w", ctx.Err())
	}
}

// awaitEchoOff waits until [term.ReadPassword] has changed the terminal, so that it cannot do so after an
// early signal has had the terminal restored. The wait is bounded, since the echo may have been off anyway.
func awaitEchoOff(fd int, original *term.State) {
	for deadline := time.Now().Add(time.Second); time.Now().Before(deadline); {
		now, err := term.GetState(fd)
		if err != nil || *now != *original {
			return
		}
		time.Sleep(time.Millisecond)
	}
}
