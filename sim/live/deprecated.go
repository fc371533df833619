package live

import (
	"context"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Furnish is a name of release e61ace6.
//
// Deprecated: Use [Cluster.Populate].
func (c *Cluster) Furnish(ctx context.Context, f *scenario.File) (groups map[string]string, err error) {
	return c.Populate(ctx, f)
}

// Where is a name of release e61ace6.
//
// Deprecated: Use [Process.Addresses].
func (p *Process) Where() Addresses { return p.Addresses() }
