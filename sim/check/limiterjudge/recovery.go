package limiterjudge

import (
	"context"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// Request is the bucket and the limit of a call of Acquire that no real search makes.
type Request struct {
	Bucket wlm.Bucket
	Limit  int
}

// Context returns the context for the nth of several concurrent requests. Each has a user of its own, unless the
// bucket is that of one user, because a fair limiter may cap the share of each user.
func (r Request) Context(nth int) context.Context {
	name := fmt.Sprint("user", nth+1)
	p := wlm.Principal{User: name, Roles: []string{name}}
	switch r.Bucket.By {
	case cluster.ByUsername:
		p.User = r.Bucket.Principal
	case cluster.ByRole:
		p.Roles[0] = r.Bucket.Principal
	}
	return wlm.WithPrincipal(context.Background(), p)
}

// MinHold is how long [Reach] holds a permit at least. A search that took no time would teach an adaptive limiter a
// latency that no later search can match.
const MinHold = time.Millisecond

// stage is one effort to make a limiter recover.
type stage struct {
	streak   int           // streak is the number of rounds of quick searches at each concurrency.
	pause    time.Duration // pause follows each of those rounds.
	patience time.Duration // patience is how long each permit is awaited after the last round.
}

var stages = []stage{
	{0, 0, time.Second},
	{4, 10 * time.Millisecond, 10 * time.Second},
	{32, 100 * time.Millisecond, time.Minute},
	{256, time.Second, 10 * time.Minute},
}

const (
	// maxStreakPermits shortens the streaks under a high limit, where each round makes many calls.
	maxStreakPermits = 10_000
	// retries is how often a denied request is repeated within the patience of a stage.
	retries = 8
)

// Reach returns how many of the requests can hold a permit together, if the limiter is treated patiently. It
// releases all permits again.
//
// A rate limiter needs time to recover, and an adaptive limiter needs quick searches that succeed. Reach offers both
// in growing amounts, and goes on for as long as that helps. Neither brings back a permit that was lost. Giving up
// takes a quarter of an hour or more, so Reach needs a simulated clock. It gives up earlier once tired reports true.
func Reach(limiter wlm.Limiter, requests []Request, tired func() bool) (most int) {
	want := len(requests)
	done := func() bool { return most == want || tired() }
	for _, s := range stages {
		for before := -1; most > before && !done(); {
			before = most
			// Raise the concurrency slowly. Some limiters grow only while they are nearly full, and others shrink at
			// each denial.
			for n := 1; n <= want; n = min(n+1+n/4, max(want, n+1)) {
				for round := 0; round < min(s.streak, 1+maxStreakPermits/want) && !done(); round++ {
					most = max(most, hold(limiter, requests[:n], s.pause, 0))
					time.Sleep(s.pause)
				}
			}
			if !done() {
				most = max(most, hold(limiter, requests, s.patience, retries))
			}
		}
	}
	return most
}

// hold acquires permits for the requests, one after the other, until one is refused. It then releases them, and
// returns their number. It waits for each permit for up to patience, and repeats a denied request up to retries
// times within that time.
func hold(limiter wlm.Limiter, requests []Request, patience time.Duration, retries int) (held int) {
	var ends []func()
	for denials := 0; held < len(requests) && denials <= retries; {
		if denials > 0 {
			time.Sleep(patience / time.Duration(retries))
		}
		// The context ends only after the release, as that of a search does.
		r := requests[held]
		ctx, cancel := context.WithCancel(r.Context(held))
		timeout := time.AfterFunc(patience, cancel)
		release, ok := limiter.Acquire(ctx, r.Bucket, r.Limit)
		inTime := timeout.Stop()
		if ok && release != nil {
			ends = append(ends, release)
		}
		ends = append(ends, cancel)
		switch {
		case ok:
			held, denials = held+1, 0
		case inTime:
			denials++
		default:
			denials = retries + 1
		}
	}
	time.Sleep(MinHold)
	for _, end := range ends {
		end()
	}
	return held
}
