//go:build !unix

package live

import "errors"

func (p *Process) pause() (resume func(), err error) {
	return nil, errors.New("this system cannot pause a process: start the cluster without --processes")
}
