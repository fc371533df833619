// Package linear decides whether the writes and reads of a workload group are linearizable: some sequential
// order of them, consistent with their start and end times, must explain every response. A write whose outcome
// is unknown may have happened or not.
//
// Start with [History.Linearizable]. A write changes only one group, so each name has a history of its own:
//
//	budget := &linear.Budget{Steps: 100_000, ListedOrderSteps: 20_000}
//	for _, name := range linear.Names(ops) {
//		history := linear.HistoryOf(name, ops)
//		if ok, decided := history.Linearizable(budget); decided && !ok {
//			fmt.Println(name, history.Culprit(budget))
//		}
//	}
//
// It tries cheap arguments first, such as a stale read (stale_reads.go), and then a backtracking search
// (linearization.go). culprit.go finds the operations that a failure's message should name.
//
// The model of a group is [cluster.Apply]. The package reads no clock, and a [Budget] counts steps, so the
// results depend only on the arguments. The operations may be listed in any order, but the search is shortest if
// the writes that took effect are in the order of their commits. Nothing here changes the operations or a
// [History]; a Budget is not safe for concurrent use.
package linear
