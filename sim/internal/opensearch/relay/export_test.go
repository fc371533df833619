package relay

import "time"

// SetLastResend shortens the time after which a partition loses bytes. Call it before any connection is opened.
func (n *Network) SetLastResend(d time.Duration) { n.update(func() { n.lastResend = d }) }

// ClosedEnds counts the sockets whose end the network has read, but not yet passed on.
func (n *Network) ClosedEnds() (count int) {
	n.update(func() {
		for c := range n.connections {
			for _, end := range c.ends {
				if end.isClosed.Load() {
					count++
				}
			}
		}
	})
	return count
}
