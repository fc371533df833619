package main

import "syscall"

// ownSession starts a process in a session of its own. Linux shares the CPUs evenly among sessions, so the many busy
// threads of one job then hardly delay another job.
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
