package securedir

// Kill ends the lock and restores nothing, as the end of the process does.
func (d *Dir) Kill() error { return d.lock.Close() }
