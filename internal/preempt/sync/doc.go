// Package sync replaces the standard package in code that the explorer preempts: see package
// preempt. Everything behaves as in the standard package. A thread can be preempted before it
// locks a [Mutex] or [RWMutex], before [Once.Do], and before each method of a [Map].
package sync
