package wire

// Kept keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [Contexts].
type Kept = Contexts

// KeptShard keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [PlacedShard].
type KeptShard = PlacedShard

// Point keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [PointContext].
type Point = PointContext

// Fetched keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [Fetch].
const Fetched = Fetch

// ParseKept keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [ParseContexts].
func ParseKept(text string) (*Contexts, error) { return ParseContexts(text) }
