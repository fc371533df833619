package load

import "time"

var Failover = failover

func (p *Plan) Again(status, attempt int) bool { return p.again(status, attempt) }

func (p *Plan) Trip(number uint64, attempt int) (wait, there, back time.Duration) {
	return p.trip(number, attempt)
}
