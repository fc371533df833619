package size

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/queue"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Answer runs all lines, so many runs in parallel, and chooses one. done is called after each
// run, one call at a time; nil: nobody is.
func (q *Question) Answer(ctx context.Context, parallel int, done func()) (*result.Result, error) {
	if done == nil {
		done = func() {}
	}
	if err := q.run(ctx, q.lines, q.options.Down, q.options.Runs, parallel, done); err != nil {
		return nil, err
	}
	r := &result.Result{
		File: q.path, About: q.file.About, Profile: q.lines[0].file.Filled().Profile, Seed: q.options.Seed, Repeat: q.repeat(),
		Sizing: &result.Sizing{Goals: q.options.Goals},
	}
	s := r.Sizing
	for _, a := range q.axes {
		s.Set = append(s.Set, a.path)
	}
	best, met := q.choose(q.lines)
	if len(q.goals) > 0 {
		s.Best = best + 1
	}
	s.Answer = q.words(best, met)
	if len(q.goals) > 0 && met {
		changes, err := q.otherwise(ctx, best, parallel, done)
		if err != nil {
			return nil, err
		}
		s.Answer = append(s.Answer, changes...)
	}
	s.Answer = append(s.Answer, q.notes(best)...)
	for _, l := range q.lines {
		s.Lines = append(s.Lines, l.Line)
	}
	s.Names = s.Shown()
	r.Add(q.checks(best)...)
	return r, nil
}

// Runs returns how many runs the answer takes at most.
func (q *Question) Runs() int {
	runs := len(q.lines) * q.options.Runs
	if len(q.goals) > 0 {
		runs += len(q.changes()) * (len(q.lines) - 1) * (q.options.Runs + 1) / 2
	}
	return runs
}

// run runs each line with several seeds and sums them up.
func (q *Question) run(ctx context.Context, lines []line, down string, runs, parallel int, done func()) error {
	results, errs := make([]*result.Result, len(lines)*runs), make([]error, len(lines)*runs)
	var mu sync.Mutex
	var workers sync.WaitGroup
	next := make(chan int)
	for range max(1, parallel) {
		workers.Go(func() {
			for i := range next {
				f := lines[i/runs].file
				if q.options.Profile != "" {
					f = f.For(q.options.Profile)
				}
				results[i], errs[i] = queue.RunWithout(down, f, q.options.Seed+uint64(i%runs))
				mu.Lock()
				done()
				mu.Unlock()
			}
		})
	}
	for i := range results {
		if ctx.Err() == nil {
			next <- i
		}
	}
	close(next)
	workers.Wait()
	if err := errors.Join(append(errs, ctx.Err())...); err != nil {
		return err
	}
	for i := range lines {
		lines[i].sumUp(results[i*runs : (i+1)*runs])
		q.judge(&lines[i].Line, runs)
	}
	return nil
}

func (l *line) sumUp(runs []*result.Result) {
	l.Loads, l.Groups = map[string][]result.Searches{}, map[string][]result.Searches{}
	users := map[string][]result.Searches{}
	for _, r := range runs {
		l.Busy += r.Busy / float64(len(runs))
		for name, s := range r.Loads {
			l.Loads[name] = append(l.Loads[name], s)
		}
		for name, g := range r.Groups {
			l.Groups[name] = append(l.Groups[name], g.Searches)
		}
		for name, s := range r.Users {
			users[name] = append(users[name], s)
		}
	}
	l.Users = nil
	for name, all := range users {
		l.Users = append(l.Users, result.User{Name: name, Searches: result.Together(all)})
	}
	share := func(u *result.User) float64 { return u.Share(u.Refused) }
	slices.SortFunc(l.Users, func(a, b result.User) int {
		return cmp.Or(cmp.Compare(share(&b), share(&a)), cmp.Compare(a.Name, b.Name))
	})
	if n := len(l.Users); n > 0 {
		l.Median = share(&l.Users[n/2])
		l.Users = l.Users[:min(n, result.MaxUsers)]
	}
}

// judge compares a line with the goals.
func (q *Question) judge(l *result.Line, runs int) {
	meets := func(searches func([]result.Searches) result.Searches) bool {
		return !slices.ContainsFunc(q.goals, func(g goal) bool {
			s := searches(l.Runs(g.name))
			return !g.met(&s)
		})
	}
	l.Meets = meets(result.Together)
	for i := range runs {
		if meets(func(all []result.Searches) result.Searches { return all[i] }) {
			l.Met++
		}
	}
}

// choose returns the line to recommend, or the one nearest to the goals if none meets them. That
// without a limit is only there to compare with.
func (q *Question) choose(lines []line) (best int, met bool) {
	limited := lines[:len(lines)-1]
	if len(limited) == 0 {
		return 0, false
	}
	order := make([]int, len(limited))
	for i := range order {
		order[i] = i
	}
	if q.highest() {
		slices.Reverse(order)
	}
	for _, i := range order {
		if limited[i].Meets {
			return i, true
		}
	}
	miss := func(i int) (sum float64) {
		for _, g := range q.goals {
			s := result.Together(limited[i].Runs(g.name))
			sum += g.miss(&s)
		}
		return sum
	}
	return slices.MinFunc(order, func(a, b int) int { return cmp.Compare(miss(a), miss(b)) }), false
}

// highest reports whether the highest limit is wanted: if all goals are about times, a lower one
// would only refuse more.
func (q *Question) highest() bool {
	return !slices.ContainsFunc(q.goals, func(g goal) bool { return !g.figure.time })
}

func (q *Question) checks(best int) (checks []result.Check) {
	for _, g := range q.goals {
		s := result.Together(q.lines[best].Runs(g.name))
		c := check.Result{Name: "goal " + g.text, Verdict: check.Passed, Found: g.value(g.figure.of(&s))}
		if !g.met(&s) {
			c.Verdict, c.Message = check.Failed, fmt.Sprintf("%s is %s, the goal is %s", g.text[:strings.LastIndex(g.text, g.op)], c.Found, g.text)
		}
		checks = append(checks, result.Check{Result: c})
	}
	return checks
}

// change is something that may be different from what the file says.
type change struct {
	words string
	down  string
	set   []string
}

// changes returns those for which the answer is tried again.
func (q *Question) changes() (all []change) {
	f := q.file.Filled()
	if f.Cluster.Data > 1 && q.options.Down == "" {
		all = append(all, change{words: "node d1 down", down: "d1"}) // it has a shard of every index
	}
	if f.Cluster.Coordinators > 1 && q.options.Down == "" {
		all = append(all, change{words: "node c1 down", down: "c1"}) // its permits are lost with it
	}
	for _, x := range []struct {
		words           string
		multiply, among int
	}{{"a quarter of the users", 1, 4}, {"four times as many users", 4, 1}} {
		var set []string
		for _, l := range f.Load {
			if l.Users > 1 {
				set = append(set, fmt.Sprintf("load.%s.users=%d", l.Name, max(1, l.Users*x.multiply/x.among)))
			}
		}
		if set != nil {
			all = append(all, change{x.words, q.options.Down, set})
		}
	}
	return all
}

// fewer returns how many runs decide whether the answer changes: half of them, or as many as have
// enough searches for a share of a few percent.
func (q *Question) fewer() int {
	const enough = 20_000
	sent := 0
	for _, runs := range q.lines[0].Loads {
		sent += runs[0].Sent
	}
	return min((q.options.Runs+1)/2, 1+enough/max(1, sent))
}

// otherwise says whether another line would be chosen if something changes.
func (q *Question) otherwise(ctx context.Context, best, parallel int, done func()) (words []string, err error) {
	var same []string
	for _, c := range q.changes() {
		lines := make([]line, len(q.lines))
		var wrong error
		for i := range lines {
			lines[i].Values, lines[i].Free = q.lines[i].Values, q.lines[i].Free
			lines[i].file, err = q.lines[i].file.Set(c.set...)
			wrong = cmp.Or(wrong, err)
		}
		if wrong != nil { // such as more users than a load can have
			continue
		}
		if err := q.run(ctx, lines[:len(lines)-1], c.down, q.fewer(), parallel, done); err != nil {
			return nil, err
		}
		if c.set == nil {
			c.words += lines[best].incomplete()
		}
		switch other, met := q.choose(lines); {
		case !met:
			words = append(words, fmt.Sprintf("With %s, none of these is enough.", c.words))
		case other == best:
			same = append(same, c.words)
		default:
			words = append(words, fmt.Sprintf("With %s, it is %s.", c.words, q.name(other)))
		}
	}
	if same != nil {
		words = append(words, fmt.Sprintf("It is still %s with %s.", q.name(best), listed(same, "or")))
	}
	return words, nil
}

// incomplete says in brackets how many of a line's searches were served without some shards, if any.
func (l *line) incomplete() string {
	var all result.Searches
	for _, runs := range l.Loads {
		s := result.Together(runs)
		all.Sent, all.Partial = all.Sent+s.Sent, all.Partial+s.Partial
	}
	if all.Partial == 0 {
		return ""
	}
	return fmt.Sprintf(" (%s of the searches then lack shards)", result.Percent(all.Share(all.Partial)))
}
