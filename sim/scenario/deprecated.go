package scenario

// Promise is the former name of [Invariant].
//
// Deprecated: Use [Invariant].
type Promise = Invariant

// Promised is the former name of [InvariantKind].
//
// Deprecated: Use [InvariantKind].
const Promised = InvariantKind

// ApplierLane is the former name of [ApplierThread].
//
// Deprecated: Use [ApplierThread].
const ApplierLane = ApplierThread

// Promises is the former name of [Invariants].
//
// Deprecated: Use [Invariants].
func Promises() []Meaning { return Invariants() }
