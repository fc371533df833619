// Package narration says in words what happened in each event of a run or a schedule, where one event alone
// cannot tell. For example, a search reports that it is over its limit before it is decided whether it gets
// a 429. Start reading at [Narrator].
//
//	n := narration.New(events) // all of them, with the names of groups in place of their IDs
//	for i := range events {
//		if !n.Posthumous(i) {
//			fmt.Println(n.Words(i))
//		}
//	}
//
// The timeline of a run and the steps of an exploration both get their words here.
package narration
