package cluster

// Kept is a name of release e61ace6.
//
// Deprecated: Use [ContextLimits].
type Kept = ContextLimits
