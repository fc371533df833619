package world

import (
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// RunTampered is like [Drive], or like [Run] if body is nil, but tamper changes the configuration of each starting
// node. The checks do not learn of that, so to them it is a bug of the node.
func RunTampered(f *scenario.File, o Options, body func(*Cluster), tamper func(*node.Config)) (*result.Result, error) {
	m := simulatedMode()
	if body != nil {
		m = drivenMode(o, body)
	}
	m.network = tamperedNetwork{m.network, tamper}
	return run(f, o, m)
}

type tamperedNetwork struct {
	network
	tamper func(*node.Config)
}

func (n tamperedNetwork) connect(c *node.Config, inc *incarnation) error {
	if err := n.network.connect(c, inc); err != nil {
		return err
	}
	n.tamper(c)
	return nil
}

// JudgeAfter ends the history of a test's cluster, and judges it only after meanwhile has returned. That widens the
// moment in which other threads go on beside the checks.
func (c *Cluster) JudgeAfter(meanwhile func()) []check.Result {
	facts := c.w.endWithFacts(0, c.w.settle())
	meanwhile()
	return c.w.judgeInvariants(facts)
}

// ProbeLimiters probes the plugins' limiters, as the end of a run does.
func (c *Cluster) ProbeLimiters() { c.w.probeLimiters() }

type PanicError = panicError
