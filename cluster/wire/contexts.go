package wire

import (
	"encoding/base64"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// ContextID identifies a scroll or a point in time, and with it the state that it keeps on each shard
// (its reader contexts). The ID is the same on every data node. It is "" for a search that uses neither.
type ContextID string

// Contexts contains everything that a coordinator needs to continue a scroll or a
// point in time. Its text form is the client's scroll id or point-in-time id.
type Contexts struct {
	Point   bool // Point is true for a point in time, and false for a scroll.
	ID      ContextID
	Indices string // Indices is a scroll's index expression, or lists the indices of a point in time.
	Size    int    // Size is the page size of a scroll.
	// ServiceTime and Service give the time that a shard takes for each page: a fixed time, or a
	// distribution if ServiceTime is negative. See [SearchRequest].
	ServiceTime time.Duration
	Service     cluster.ServiceTime
	// Shards has the shards that hold a reader context, sorted by node, index and shard.
	Shards []PlacedShard
}

// PlacedShard is a shard together with the name of the node that holds it.
type PlacedShard struct {
	Node string
	ShardID
}

func (x *Contexts) fields(c *codec) {
	flag(c, &x.Point)
	text(c, &x.ID)
	text(c, &x.Indices)
	number(c, &x.Size)
	number(c, &x.ServiceTime)
	serviceTime(c, &x.Service)
	for s := range list(c, &x.Shards) {
		text(c, &s.Node)
		shardID(c, &s.ShardID)
	}
}

// Text encodes x as the scroll ID or point-in-time ID that the client gets, in URL-safe base64.
func (x *Contexts) Text() string {
	c := encoder(nil)
	x.fields(&c)
	return base64.RawURLEncoding.EncodeToString(c.data)
}

// ParseContexts decodes the result of [Contexts.Text]. Malformed text gives an error, never a panic.
func ParseContexts(text string) (*Contexts, error) {
	data, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("decode contexts: %w", err)
	}
	x, c := &Contexts{}, decoder(data)
	x.fields(&c)
	if err := c.end(x); err != nil {
		return nil, err
	}
	if x.ID == "" || x.Size < 0 {
		return nil, fmt.Errorf("decode contexts: the id %q or the size %d is invalid", x.ID, x.Size)
	}
	return x, nil
}
