// Package pace describes how far a run has come, and how long the rest will take.
//
// Start with [Report]. A run prints reports as progress lines, because the public callbacks and the
// output of a worker process carry text. [Parse] reads them back, and a [Tracker] relates them to real
// time:
//
//	tracker := pace.NewTracker(time.Now())
//	if r, ok := pace.Parse(line); ok {
//		tracker.Add(r, time.Now())
//		fmt.Println(tracker.Latest()) // at 12s, about 9m48s left, waiting for ...
//	}
//
// The package reads no clock, and is not safe for concurrent use.
package pace
