// Package limitersuite is the machinery of simtest.TestLimiter. It tests a plugin's limiter without knowing its
// design. docs/go-races.md has the contract. Start with [Run], and then read case.go, driver.go and rules.go.
//
// A case is a line of words, such as "limit:2 search*3 race end+cancel"; see [testCase]. Each of the [parts] has some
// fixed cases, and generates more until it has used up its budget. The budget counts steps and not time, so the cases
// are the same on every machine. The first case that fails is shrunk, and ends the suite.
//
// Each case runs under interleave.Test, which varies the schedule and reports panics, deadlocks and leaked
// goroutines. A [driver] stands in for the node, whose own steps would take nine tenths of each schedule.
// TestDriverCallsAPluginAsANodeDoes compares the two. Every case has the same ending, which fills the buckets, drains
// them, and fills them again, so that a wrong count becomes visible. A [ledger] records the calls. Package
// limiterjudge then decides whether each grant, denial and wait was right, as it does for simtest.Run.
//
// Three questions need a second run of a case. wakeup.go tells a lost wake-up from a limiter that holds permits back,
// recovery.go tells a lost permit from a second limit, and tickers.go keeps a fast ticker from using up the budget.
package limitersuite
