// Package minheap is the event queue of the simulated network, loads, steps and the fast
// model. Unlike container/heap, a [Heap] neither boxes values nor calls an interface to compare.
//
//	var events minheap.Heap[string]
//	events.Push(time.Second, 1, "timeout")
//	next := events.Pop().Value
package minheap
