package simtest

import "regexp"

// version1Step matches the steps of version 1 that set a limit or meet one. Their value
// is a mapping, which the current language does not allow.
var version1Step = regexp.MustCompile(`^[\s{]*(put_group|search|msearch)\s*:\s*(\{|\w+\s*:)`)

// openGatesFor prepares the nodes for a step. A test of the first release that names no profile expects a limit to
// apply as soon as it is published, whereas today's default profile waits for the listener.
// Only its steps give such a test away, when it is too late to choose another profile.
func (c *Cluster) openGatesFor(step string) {
	if c.defaultGate && version1Step.MatchString(step) {
		for _, name := range c.Nodes() {
			if n, err := c.Cluster.Node(name); err == nil {
				n.Throttle().OpenGate()
			}
		}
	}
}
