package wire

import (
	"encoding/base64"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// ContextID identifies the reader contexts of a scroll or a point in time. It is
// the same on every data node. "" means none.
type ContextID string

// Contexts contains everything that a coordinator needs to continue a scroll or a
// point in time. Its text form is the client's scroll id or point-in-time id.
type Contexts struct {
	Point       bool // Point is true for a point in time, and false for a scroll.
	ID          ContextID
	Indices     string // Indices is a scroll's index expression, or lists the indices of a point in time.
	Size        int    // Size is the page size of a scroll.
	ServiceTime time.Duration
	Service     cluster.ServiceTime // ServiceTime and Service apply to each page, as in [SearchRequest].
	Shards      []PlacedShard       // Shards is sorted by node, then by index and shard.
}

// PlacedShard is a shard and its node.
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

// Text encodes x in letters, digits, '-' and '_'.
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
