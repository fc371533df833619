// Package result has the one result of a run or an exploration, as plain values.
//
// Start with [Result]. Packages world and explore make one, package report writes it
// and reads it back, and each field has the name that it has in the JSON:
//
//	r, err := explore.Run(f, explore.Options{Path: "lag.yaml"})
//	if err != nil {
//		return err
//	}
//	fmt.Println(r.Verdict, r.Orders()) // passed all 1,586 orders
//	for _, o := range r.Exploration.Outcomes {
//		fmt.Println(o.Observed, o.Schedules, o.Schedule)
//	}
package result
