package replica

import "context"

// Lost is a name of release e61ace6.
//
// Deprecated: Use [Store.Lose].
func (s *Store) Lost() error { return s.Lose() }

// TransferLeadershipTo is a name of release e61ace6.
//
// Deprecated: Use [Replica.TransferLeadership].
func (r *Replica) TransferLeadershipTo(ctx context.Context, name string) error {
	return r.TransferLeadership(ctx, name)
}
