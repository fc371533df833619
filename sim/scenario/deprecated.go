package scenario

// Promise is a name of release e61ace6.
//
// Deprecated: Use [Invariant].
type Promise = Invariant

// Promised is a name of release e61ace6.
//
// Deprecated: Use [InvariantKind].
const Promised = InvariantKind

// ApplierLane is a name of release e61ace6.
//
// Deprecated: Use [ApplierThread].
const ApplierLane = ApplierThread

// Promises is a name of release e61ace6.
//
// Deprecated: Use [Invariants].
func Promises() []Meaning { return Invariants() }
