// Package size answers which limit a group needs, by many fast runs of a scenario.
//
//	q, err := size.Read("mine.yaml", size.Options{
//		Set:   []string{"groups.dashboards.node_limit=1,2,none"},
//		Goals: []string{"dashboards.throttled < 2%"},
//		Runs:  10,
//	})
//	if err != nil {
//		return err // all errors in the file and the options
//	}
//	r, err := q.Answer(ctx, jobs, nil)
//	fmt.Println(r.Sizing.Answer[0])
//
// Every combination of the values has a line, and there is always one without a limit, to
// compare with. The runs are those of package queue: the n-th run of each line has the same
// arrivals and service times. With goals and no values, the limit is searched: the smallest that
// throttles few enough, or the largest of other groups that protects a victim (bisect.go).
//
// However a trace is sampled, the recommendation is checked against all of it: by counting
// in-flight searches (count.go), or else by one whole simulation.
//
// A limit is chosen only if it applied to the searches in question, and most of those admitted
// were served. Otherwise the error or the answer names the cause.
package size
