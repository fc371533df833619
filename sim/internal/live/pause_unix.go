//go:build unix

package live

import "syscall"

// pause stops the process, like kill -STOP.
func (p *Process) pause() (resume func(), err error) {
	process := p.command.Process
	resume = func() { _ = process.Signal(syscall.SIGCONT) } // fails only if it has ended
	return resume, process.Signal(syscall.SIGSTOP)
}
