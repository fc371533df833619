package live

import (
	"context"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Furnish is the name that Populate had before version 0.1.0.
//
// Deprecated: Use [Cluster.Populate].
func (c *Cluster) Furnish(ctx context.Context, f *scenario.File) (groups map[string]string, err error) {
	return c.Populate(ctx, f)
}

// Where is the name that Addresses had before version 0.1.0.
//
// Deprecated: Use [Process.Addresses].
func (p *Process) Where() Addresses { return p.Addresses() }
