// Package synctest replaces testing/synctest in the project's tests. In the deterministic build, each
// bubble follows from the test's name and make's SEED, so a test that fails fails again. Such a bubble
// has one processor, and is never preempted.
//
// In a normal build, and with WLMSIM_STARTUP_SEED=random, Go schedules a bubble as it usually does.
package synctest
