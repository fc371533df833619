package simtest

import "github.com/wlmsim/wlmsim/sim/internal/world"

// EngineOf returns the simulation behind a cluster.
func EngineOf(c *Cluster) *world.Cluster { return c.engine }
