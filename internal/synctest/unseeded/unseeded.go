package unseeded

import "testing/synctest"

// Test and Wait are those of testing/synctest. As variables, they add no frame to stacks.
var Test, Wait = synctest.Test, synctest.Wait

// Guard protects a bubble that a library starts, as [Test] does its own, until the returned function is called.
var Guard = func() (end func()) { return func() {} }
