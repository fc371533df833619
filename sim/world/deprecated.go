package world

import (
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Result is a name of release e61ace6.
//
// Deprecated: Use [result.Result].
type Result = result.Result

// Searches is a name of release e61ace6.
//
// Deprecated: Use [result.Searches].
type Searches = result.Searches

// Counters is a name of release e61ace6.
//
// Deprecated: Use [result.Counters].
type Counters = result.Counters

// LatencyMS is a name of release e61ace6.
//
// Deprecated: Use [result.LatencyMS].
type LatencyMS = result.LatencyMS

// Verdict is a name of release e61ace6.
//
// Deprecated: Use [check.Verdict].
type Verdict = check.Verdict
