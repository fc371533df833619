package cli

import "syscall"

// killWithParent has the kernel kill a child when this process ends. Unlike [withParent], that
// works even if the child has not started up yet, or gets no turn to look.
func killWithParent(child *syscall.SysProcAttr) { child.Pdeathsig = syscall.SIGKILL }

// resumeWithoutParent has the kernel resume a paused node when this process ends. The node then
// reads the end of its input, and stops.
func resumeWithoutParent(child *syscall.SysProcAttr) { child.Pdeathsig = syscall.SIGCONT }
