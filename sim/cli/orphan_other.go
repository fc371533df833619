//go:build !linux

package cli

import "syscall"

// killWithParent does nothing outside Linux. The child process must notice by itself that its parent
// has exited; see [withParent].
func killWithParent(*syscall.SysProcAttr) {}

// resumeWithoutParent does nothing outside Linux. If `wlmsim up` is killed while `ctl pause` has
// suspended a node's process, that process is left behind.
func resumeWithoutParent(*syscall.SysProcAttr) {}
