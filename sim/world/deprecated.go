package world

import (
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Result is the name that versions before 0.1.0 used for the result of a run.
//
// Deprecated: Use [result.Result].
type Result = result.Result

// Searches is the name that versions before 0.1.0 used for the counts of searches.
//
// Deprecated: Use [result.Searches].
type Searches = result.Searches

// Counters is the name that versions before 0.1.0 used for a group's counters.
//
// Deprecated: Use [result.Counters].
type Counters = result.Counters

// LatencyMS is the name that versions before 0.1.0 used for latencies in milliseconds.
//
// Deprecated: Use [result.LatencyMS].
type LatencyMS = result.LatencyMS

// Verdict is the name that versions before 0.1.0 used for the verdict of a check.
//
// Deprecated: Use [check.Verdict].
type Verdict = check.Verdict
