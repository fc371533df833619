package synctest

import "testing/synctest"

// Test and Wait are those of testing/synctest. As variables, they add no frame to stacks.
var Test, Wait = synctest.Test, synctest.Wait
