// Package atomic replaces sync/atomic in code that the explorer preempts: see package preempt.
// Everything behaves as in the standard package, and a thread can be preempted before each
// operation.
package atomic
