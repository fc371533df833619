package explore

import "github.com/wlmsim/wlmsim/sim/result"

// Result is a name of release e61ace6.
//
// Deprecated: Use [result.Result].
type Result = result.Result

// Check is a name of release e61ace6.
//
// Deprecated: Use [result.Check].
type Check = result.Check

// Outcome is a name of release e61ace6.
//
// Deprecated: Use [result.Outcome].
type Outcome = result.Outcome

// Observed is a name of release e61ace6.
//
// Deprecated: Use [result.Observed].
type Observed = result.Observed

// Value is a name of release e61ace6.
//
// Deprecated: Use [result.Value].
type Value = result.Value

// DefaultTurns is a name of release e61ace6.
//
// Deprecated: Use [DefaultSteps].
const DefaultTurns = DefaultSteps

// MaxTurns is a name of release e61ace6.
//
// Deprecated: Use [MaxSteps].
const MaxTurns = MaxSteps

// DefaultClusterDraws is a name of release e61ace6.
//
// Deprecated: Use [DefaultDrawn].
const DefaultClusterDraws = DefaultDrawn
