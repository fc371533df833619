package wlm

// OpenGate makes searches read their limits, as under [GateNone], until the listener runs
// next. It is for tests that were written before the gate was modelled.
func (t *Throttle) OpenGate() { t.limited.Store(true) }
