package wire

// Kept is an alias for programs written before version 0.1.0.
//
// Deprecated: Use [Contexts].
type Kept = Contexts

// KeptShard is an alias for programs written before version 0.1.0.
//
// Deprecated: Use [PlacedShard].
type KeptShard = PlacedShard

// Point is an alias for programs written before version 0.1.0.
//
// Deprecated: Use [PointContext].
type Point = PointContext

// Fetched is an alias for programs written before version 0.1.0.
//
// Deprecated: Use [Fetch].
const Fetched = Fetch

// ParseKept is an alias for programs written before version 0.1.0.
//
// Deprecated: Use [ParseContexts].
func ParseKept(text string) (*Contexts, error) { return ParseContexts(text) }
