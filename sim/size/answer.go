package size

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/queue"
	"github.com/wlmsim/wlmsim/sim/result"
)

// runner holds the state of one call to [Question.Answer].
type runner struct {
	*Question
	ctx      context.Context
	parallel int
	done     func()
}

// maxLongRuns bounds the concurrent runs of a long trace, each of which keeps its latencies.
const maxLongRuns = 3

// Answer runs all lines, up to parallel simulations at once, and chooses one. done, which may be
// nil, is called after each run, never concurrently.
func (q *Question) Answer(ctx context.Context, parallel int, done func()) (*result.Result, error) {
	if done == nil {
		done = func() {}
	}
	if q.Long() {
		parallel = min(parallel, maxLongRuns)
	}
	r := &runner{q, ctx, min(parallel, q.runsThatFit()), done}
	if err := r.chooseQuestion(); err != nil {
		return nil, err
	}
	best, err := r.runLines()
	if err == nil && r.sample.period != nil && len(r.goals) > 0 && !r.counted() {
		best, err = r.confirm(best)
	}
	if err != nil {
		return nil, err
	}
	chosen := &r.lines[best]
	chosen.traffic = r.trafficOf(chosen)
	var varied sensitivity
	if len(r.goals) > 0 && len(r.axes) > 0 && chosen.Meets && !chosen.Free {
		if varied, err = r.tryVariants(chosen); err != nil {
			return nil, err
		}
	}
	return r.resultOf(best, varied), nil
}

// chooseQuestion switches to the subjects' own limits if nobody needs protection from others.
func (r *runner) chooseQuestion() error {
	if r.own == nil {
		return nil
	}
	own := *r
	own.Question = r.own
	free := own.lines[len(own.lines)-1:]
	err := own.run(free, variant{sample: own.sample})
	if free[0].Meets {
		*r = own
	}
	return err
}

// runLines runs the table, and returns the index of the line to recommend.
func (r *runner) runLines() (best int, err error) {
	v, last := variant{sample: r.sample}, len(r.lines)-1
	if err := r.run(r.lines[last:], v); err != nil {
		return 0, err
	}
	r.highest = slices.ContainsFunc(r.goals, goal.protects) && !(r.lines[last].Meets && slices.ContainsFunc(r.goals, r.threatens))
	if r.options.Down != "" && len(r.goals) > 0 && last > 0 && r.onlyNodeLimitsVary() && !r.highest {
		up, err := r.chooseUnder(variant{sample: r.sample, allUp: true})
		if err != nil {
			return 0, err
		}
		if up.Meets {
			v.floor, r.floor = up, up
		}
	}
	tried := r.lines[:last]
	if r.bisect {
		tried, err = r.bisectLimits(v)
	} else {
		err = r.run(tried, v)
	}
	if err != nil {
		return 0, err
	}
	r.lines = append(tried, r.lines[last])
	return r.choose(r.lines[:max(1, len(tried))]), nil
}

// confirm simulates the chosen line on the whole trace, for goals that cannot be counted. Unless both
// the sample and the whole meet them, it runs the table again without the sample.
func (r *runner) confirm(best int) (int, error) {
	whole, l := sample{runs: 1, long: true}, slices.Clone(r.lines[best:best+1])
	if err := r.run(l, variant{sample: whole}); err != nil || l[0].Meets && r.lines[best].Meets {
		return best, err
	}
	r.sample = whole
	return r.runLines()
}

func (q *Question) resultOf(best int, varied sensitivity) *result.Result {
	chosen := &q.lines[best]
	s := &result.Sizing{Set: q.paths(), Goals: q.options.Goals}
	if len(q.goals) > 0 && chosen.failing == "" {
		s.Best = best + 1
	}
	if varied.low != varied.high && q.onlyLimitsVary() {
		s.Range = [][]string{varied.low.Values, varied.high.Values}
	}
	demands, decided, uncounted := q.demands(chosen)
	headlines, caveats := q.qualify(s, chosen, varied)
	summary := slices.Concat(headlines, q.lossWarnings(chosen), q.whoIsLimited(chosen), decided)
	s.Answer = slices.Concat(summary, caveats, q.warnings(chosen), q.nearMiss(best), q.remarks, q.others(chosen), varied.sentences, uncounted, q.spread(chosen), q.notes(chosen))
	s.Summary, s.Demands, s.Concurrency, s.Requests = len(summary), demands, q.concurrency(chosen), q.requests(chosen)
	if s.Requests != nil && s.Kind != "single" {
		s.Answer = append(s.Answer, fmt.Sprintf("The requests below use %s, which holds only for the file as it is. Adjust it in monitor mode before you enforce it.", q.name(chosen)))
	}
	for _, g := range q.goals {
		s.Targets = append(s.Targets, result.Target{Name: g.name, Metric: g.figure.name, Bound: g.bound})
	}
	for _, l := range q.lines {
		s.Lines = append(s.Lines, l.Line)
	}
	s.Names = s.Shown()
	r := &result.Result{File: q.path, About: q.file.About, Profile: q.profiled(chosen.file).Profile, Seed: q.options.Seed, Repeat: q.repeat(), Sizing: s}
	r.Warn(q.ignored.Warnings...)
	r.Add(q.checks(chosen)...)
	return r
}

// Runs estimates how many runs the answer takes. A bisection can take more.
func (q *Question) Runs() int {
	lines := len(q.lines)
	if q.bisect {
		lines = 9 // for a limit of up to 16
	}
	runs := lines * q.sample.runs
	if len(q.goals) > 0 {
		for _, v := range q.variants(&line{}) {
			runs += (lines - 1) * cmp.Or(v.runs, (q.sample.runs+1)/2)
		}
	}
	return runs
}

// simulate runs a line once, and tallies the searches of the goals about users.
func (r *runner) simulate(l *line, v variant, seed uint64) (o outcome, err error) {
	ctx, subjects := r.ctx, map[string]*subject{}
	tallies := map[string]*load.Tally{}
	for i, g := range r.goals {
		if g.aboutUsers() {
			subjects[g.name], tallies[g.name] = &r.goals[i].subject, &load.Tally{}
		}
	}
	if len(subjects) > 0 {
		ctx = load.WithObserver(ctx, func(name, group string, request *load.Request) {
			for _, s := range subjects {
				if s.selects(origin{name, group, request.User}) {
					tallies[s.name].Send()
					load.CountEnd(tallies[s.name], request)
				}
			}
		})
	}
	o.Result, err = queue.RunContext(ctx, r.downIn(v), r.fileUnder(l, v, v.period), seed)
	o.selected = map[string]result.Searches{}
	for name, t := range tallies {
		o.selected[name] = t.Searches()
	}
	return o, err
}

// run runs each line with several seeds and sums them up.
func (r *runner) run(lines []line, v variant) error {
	runs := v.runs
	results, errs := make([]outcome, len(lines)*runs), make([]error, len(lines)*runs)
	var mu sync.Mutex
	var workers sync.WaitGroup
	next := make(chan int)
	for range max(1, r.parallel) {
		workers.Go(func() {
			for i := range next {
				results[i], errs[i] = r.simulate(&lines[i/runs], v, r.options.Seed+uint64(i%runs))
				mu.Lock()
				r.done()
				mu.Unlock()
			}
		})
	}
	for i := range results {
		if r.ctx.Err() == nil {
			next <- i
		}
	}
	close(next)
	workers.Wait()
	if err := cmp.Or(append(errs, r.ctx.Err())...); err != nil {
		return err
	}
	for i := range lines {
		l := &lines[i]
		l.sumUp(results[i*runs : (i+1)*runs])
		l.sampled = v.period != nil
		if len(r.count.searches) > 0 {
			r.recount(l, r.countUnder(l, v), r.fileUnder(l, v, nil))
		}
		r.judge(l, v)
	}
	return nil
}

// choose returns the line to recommend, or the one nearest to the goals if none meets them.
func (q *Question) choose(limited []line) int {
	order := make([]int, len(limited))
	for i := range order {
		order[i] = i
	}
	if q.highest {
		slices.Reverse(order)
	}
	for _, i := range order {
		if limited[i].Meets {
			return i
		}
	}
	miss := func(i int) (sum float64) {
		if limited[i].inert != nil {
			return math.Inf(1)
		}
		for _, g := range q.goals {
			sum += g.miss(limited[i].total(g))
		}
		return sum
	}
	return slices.MinFunc(order, func(a, b int) int { return cmp.Compare(miss(a), miss(b)) })
}

func (q *Question) checks(chosen *line) (checks []result.Check) {
	for _, g := range q.goals {
		s := chosen.total(g)
		c := check.Result{Name: "goal " + g.text, Verdict: check.Passed, Found: g.value(g.figure.of(s))}
		if chosen.failing != "" {
			c.Verdict, c.Message = check.Failed, chosen.failing
		} else if !g.met(s) {
			c.Verdict, c.Message = check.Failed, fmt.Sprintf("%s is %s, but the goal is %s", g.name+"."+g.figure.name, c.Found, g.text)
		}
		checks = append(checks, result.Check{Result: c})
	}
	return checks
}
