package cli

import "syscall"

// killWithParent makes the kernel kill a child process when this process exits. A worker also watches
// its parent (see [withParent]), but cannot do so while it is starting up or hung.
func killWithParent(child *syscall.SysProcAttr) { child.Pdeathsig = syscall.SIGKILL }

// resumeWithoutParent makes the kernel send SIGCONT to a node's process when this process exits. A
// node that `ctl pause` has suspended then wakes up, finds its standard input closed and shuts down,
// instead of staying suspended forever.
func resumeWithoutParent(child *syscall.SysProcAttr) { child.Pdeathsig = syscall.SIGCONT }
