package wire

// Kept is a name of release e61ace6.
//
// Deprecated: Use [Contexts].
type Kept = Contexts

// KeptShard is a name of release e61ace6.
//
// Deprecated: Use [PlacedShard].
type KeptShard = PlacedShard

// Point is a name of release e61ace6.
//
// Deprecated: Use [PointContext].
type Point = PointContext

// Fetched is a name of release e61ace6.
//
// Deprecated: Use [Fetch].
const Fetched = Fetch

// ParseKept is a name of release e61ace6.
//
// Deprecated: Use [ParseContexts].
func ParseKept(text string) (*Contexts, error) { return ParseContexts(text) }
