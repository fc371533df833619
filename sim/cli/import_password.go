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
	// Catch the signals for as long as the prompt lasts. Elsewhere a second signal kills the process, but here that
	// would leave the terminal's echo off.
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

// awaitEchoOff waits until [term.ReadPassword] has turned off the terminal's echo. After a very early signal,
// ReadPassword could otherwise do so after the caller has restored the terminal. The wait is bounded, because no
// change is visible if the echo was already off.
func awaitEchoOff(fd int, original *term.State) {
	for deadline := time.Now().Add(time.Second); time.Now().Before(deadline); {
		now, err := term.GetState(fd)
		if err != nil || *now != *original {
			return
		}
		time.Sleep(time.Millisecond)
	}
}
