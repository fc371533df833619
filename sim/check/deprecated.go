package check

// Held is a name of release e61ace6.
//
// Deprecated: Use [Passed].
const Held = Passed

// Broken is a name of release e61ace6.
//
// Deprecated: Use [Failed].
const Broken = Failed

// Undecided is a name of release e61ace6.
//
// Deprecated: Use [Inconclusive].
const Undecided = Inconclusive

// Life is a name of release e61ace6.
//
// Deprecated: Use [Incarnation].
type Life = Incarnation
