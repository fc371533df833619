package size

import "fmt"

// Bounds on all runs of a question together.
const (
	maxRuns     = 100_000
	maxTallies  = 5_000_000 // of a load or a user in a run; all are kept until they are summed up
	maxSearches = 5_000_000_000
)

// checkWork returns an error if the answer would take too much time or memory.
func (q *Question) checkWork() error {
	requests, tallies := 0.0, 0
	for _, l := range q.lines {
		if err := l.file.CheckWork(); err != nil {
			return err
		}
		requests = max(requests, l.file.EstimatedRequests())
		users := 0
		for _, spec := range l.file.Load {
			users = max(users, spec.Users)
		}
		tallies += q.sample.runs * (len(l.file.Load) + users)
	}
	const advice = "use fewer --seeds or fewer values in --set"
	switch runs := q.Runs(); {
	case runs > maxRuns:
		return fmt.Errorf("%d seeds per row would need %d runs: at most %d are allowed; %s", q.sample.runs, runs, maxRuns, advice)
	case requests*float64(runs) > maxSearches:
		return fmt.Errorf("%d runs would send about %.0f searches: at most %d are allowed; %s", runs, requests*float64(runs), int64(maxSearches), advice)
	case tallies > maxTallies:
		return fmt.Errorf("%d runs would produce %d per-user and per-load results: at most %d are allowed; %s", runs, tallies, maxTallies, advice)
	}
	return nil
}

// maxKeptSearches bounds the searches of concurrent runs, each of which keeps its latencies.
const maxKeptSearches = 20_000_000

// runsThatFit returns how many runs may be concurrent, so that more cores need no more memory.
func (q *Question) runsThatFit() int {
	requests := 1.0
	for _, l := range q.lines {
		requests = max(requests, l.file.EstimatedRequests())
	}
	return max(1, int(maxKeptSearches/requests))
}
