//go:build unix

package robustness

import "syscall"

// suspend pauses the node's process, if it has one. An error means that the process has ended.
func (m *member) suspend() {
	if m.process != nil {
		_ = m.process.Process.Signal(syscall.SIGSTOP)
	}
}

func (m *member) resume() {
	if m.process != nil {
		_ = m.process.Process.Signal(syscall.SIGCONT)
	}
}
