//go:build !linux

package cli

import "syscall"

// killWithParent does nothing on this system, where a child relies on [withParent].
func killWithParent(*syscall.SysProcAttr) {}

// resumeWithoutParent does nothing on this system, where a paused node outlives a killed parent.
func resumeWithoutParent(*syscall.SysProcAttr) {}
