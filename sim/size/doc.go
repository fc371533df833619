// Package size finds the limit that a group needs, by many fast runs of a scenario. Start reading
// at [Read] and [Question.Answer]. DESIGN.md follows one example through the package.
//
//	q, err := size.Read("mine.yaml", size.Options{
//		Goals: []string{"dashboards.throttled < 2%"},
//		Runs:  10,
//	})
//	if err != nil {
//		return err // It lists all errors in the file and the options.
//	}
//	r, err := q.Answer(ctx, jobs, nil)
//	fmt.Println(r.Sizing.Answer[0])
//
// The work has four stages, and each only reads the results of those before it:
//
//   - The [Question] is the checked input (question.go).
//   - The search runs candidate limits and chooses one for the file as it is (search.go).
//   - The offer moves that choice to the safe side of what the file only assumes (offer.go).
//   - The explanation puts the offer into sentences and requests (explain.go).
//
// Callers rely on these invariants:
//
//  1. The n-th run of every candidate has the same arrivals and service times.
//  2. However a trace is sampled, the choice is checked against all of it: by counting in-flight
//     searches, or else by one whole simulation.
//  3. A limit is chosen only if it applies to the goals' searches, and most admitted searches are
//     served. Otherwise the error or the answer names the cause.
//  4. The headline, the requests and [result.Sizing].Recommended have the same values.
package size
