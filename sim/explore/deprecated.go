package explore

import "github.com/wlmsim/wlmsim/sim/result"

// Result is an alias that keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [result.Result].
type Result = result.Result

// Check is an alias that keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [result.Check].
type Check = result.Check

// Outcome is an alias that keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [result.Outcome].
type Outcome = result.Outcome

// Observed is an alias that keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [result.Observed].
type Observed = result.Observed

// Value is an alias that keeps programs written before version 0.1.0 compiling.
//
// Deprecated: Use [result.Value].
type Value = result.Value

// DefaultTurns is the name that DefaultSteps had before version 0.1.0.
//
// Deprecated: Use [DefaultSteps].
const DefaultTurns = DefaultSteps

// MaxTurns is the name that MaxSteps had before version 0.1.0.
//
// Deprecated: Use [MaxSteps].
const MaxTurns = MaxSteps

// DefaultClusterDraws is the name that DefaultDrawn had before version 0.1.0.
//
// Deprecated: Use [DefaultDrawn].
const DefaultClusterDraws = DefaultDrawn
