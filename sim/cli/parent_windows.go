package cli

import (
	"context"
	"os"
	"syscall"
)

// withParent returns a copy of ctx that is also cancelled when the parent process exits.
func withParent(ctx context.Context) (_ context.Context, stop context.CancelFunc) {
	ctx, stop = context.WithCancel(ctx)
	parent, err := os.FindProcess(os.Getppid())
	// If the parent process cannot be opened, assume that it has already exited.
	if err != nil {
		stop()
		return ctx, stop
	}
	// Windows lets a process wait for any other process, including its parent. The wait cannot be
	// cancelled, so this goroutine may last until the process exits.
	go func() {
		_, _ = parent.Wait()
		stop()
	}()
	return ctx, stop
}

// newProcessGroup returns attributes that start a child in its own process group, where the terminal's Ctrl-C
// does not reach it.
func newProcessGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
