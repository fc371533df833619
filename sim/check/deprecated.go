package check

// Held is the name that versions before 0.1.0 had for [Passed].
//
// Deprecated: Use [Passed].
const Held = Passed

// Broken is the name that versions before 0.1.0 had for [Failed].
//
// Deprecated: Use [Failed].
const Broken = Failed

// Undecided is the name that versions before 0.1.0 had for [Inconclusive].
//
// Deprecated: Use [Inconclusive].
const Undecided = Inconclusive

// Life is the name that versions before 0.1.0 had for [Incarnation].
//
// Deprecated: Use [Incarnation].
type Life = Incarnation
