package node

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/cluster/wire"
)

// peers sends a coordinator's requests to data nodes as gossip messages. Its own
// data node is called directly.
type peers struct{ n *Node }

// Search implements [coordinator.Peers].
func (p peers) Search(ctx context.Context, name string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
	if name == p.n.config.Name {
		if p.n.config.WitnessLocal {
			p.n.config.Witness.Sending(r.Search, name, r)
		}
		return p.n.data.Search(ctx, name, r)
	}
	p.n.config.Witness.Sending(r.Search, name, r)
	p.n.report(p.n.config.Name, name, r.Search, Sent)
	sealed, err := p.n.gossip.Request(ctx, name, r.AppendTo([]byte{byte(kindSearch)}))
	p.n.reportAnswer(name, r.Search, err)
	if err != nil {
		return nil, err
	}
	body, err := open(sealed)
	if err != nil {
		return nil, err
	}
	return wire.DecodeSearchAnswer(body)
}

// roundTrip estimates the round-trip time to another node.
func (p peers) roundTrip(name string) time.Duration {
	measured, known := p.n.gossip.RoundTrip(name), p.n.config.Gossip.RoundTrip
	if member, found := p.n.gossip.Member(name); found && known != nil {
		return max(measured, known(member.Address))
	}
	return measured
}
