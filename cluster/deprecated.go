package cluster

// Kept is an alias for programs written before version 0.1.0.
//
// Deprecated: Use [ContextLimits].
type Kept = ContextLimits
