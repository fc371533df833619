package unseeded

import "testing/synctest"

// Test and Wait are the functions of testing/synctest. They are variables, and not wrapper functions, so that they
// add no frame to stacks. Under the race detector of Go 1.26, race.go replaces Test and Guard.
var Test, Wait = synctest.Test, synctest.Wait

// Guard is for a synctest bubble that a library starts itself, without calling [Test]. Like Test, it avoids the
// crash of Go 1.26's race detector that the package documentation describes. Call Guard before that bubble starts,
// and call end afterwards.
var Guard = func() (end func()) { return func() {} }
