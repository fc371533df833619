package periodic

import "time"

// Every calls f on another goroutine after each interval. stop must be called once, and not by f.
// stop waits for a call of f that is in progress. After stop has returned, f is not called again.
func Every(interval time.Duration, f func()) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		tick := time.Tick(interval)
		for {
			select {
			case <-tick:
				f()
			case <-stopped:
				return
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}
