//go:build !unix

package robustness

func (m *member) suspend() { m.t.Skip("needs SIGSTOP") }

func (m *member) resume() {}
