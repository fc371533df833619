package simtest

import "regexp"

// version1Step matches the steps put_group, search and msearch as version 1 of the scenario format writes them.
// These are the steps that set a limit or are subject to one. In version 1 their value is a mapping, which the
// current format does not allow.
var version1Step = regexp.MustCompile(`^[\s{]*(put_group|search|msearch)\s*:\s*(\{|\w+\s*:)`)

// openGatesFor keeps tests working that were written for the first release and name no profile. Such a test
// expects a limit to apply as soon as it is published. Under today's default profile, a cluster's first limit
// applies only after the throttle's listener has run. So if step is written in the old format, openGatesFor calls
// [wlm.Throttle.OpenGate] on each running node. It cannot choose another profile instead, because the cluster is
// already running when the first step reveals the old format.
func (c *Cluster) openGatesFor(step string) {
	if c.defaultGate && version1Step.MatchString(step) {
		for _, name := range c.Nodes() {
			if n, err := c.Cluster.Node(name); err == nil {
				n.Throttle().OpenGate()
			}
		}
	}
}
