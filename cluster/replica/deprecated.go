package replica

import "context"

// Lost is the name that this method had before 0.1.0.
//
// Deprecated: Use [Store.Lose].
func (s *Store) Lost() error { return s.Lose() }

// TransferLeadershipTo is the name that this method had before 0.1.0.
//
// Deprecated: Use [Replica.TransferLeadership].
func (r *Replica) TransferLeadershipTo(ctx context.Context, name string) error {
	return r.TransferLeadership(ctx, name)
}
