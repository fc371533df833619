package dispatch

// Denial records why a search got no shared permit. The error of a throttled search embeds it, so that
// the simulator can count 429s by cause although the error exports none. The zero value means that no
// shared limit applied.
type Denial struct{ ownerReply string }

// NewDenial returns the Denial for a reply of the owner of a shared bucket.
func NewDenial(ownerReply string) Denial { return Denial{ownerReply} }

// Denied is a type that embeds a [Denial].
type Denied interface{ denial() Denial }

func (d Denial) denial() Denial { return d }

// OwnerReply returns the reply that d has recorded, or "" if no shared limit applied.
func OwnerReply(d Denied) string { return d.denial().ownerReply }
