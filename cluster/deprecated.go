package cluster

// Kept keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [ContextLimits].
type Kept = ContextLimits
