package unseeded

import "testing/synctest"

// Test and Wait are the functions of testing/synctest. They are variables, and not wrapper functions, so that they
// add no frame to stacks. Under the race detector of Go 1.26, race.go replaces Test and Guard.
var Test, Wait = synctest.Test, synctest.Wait

// Guard prevents the race detector's crash for a bubble that a library starts, instead of [Test]. Call it before
// that bubble starts, and call end afterwards.
var Guard = func() (end func()) { return func() {} }
