package size

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A logged duration includes the time that the search waited for a thread, but a replay treats all of it as work.
// So no simulated limit can remove that wait, and search pools of the measured size add it a second time.

// replaysLogAlone reports whether a log is the only load of an unchanged cluster. With another load or fewer threads,
// new queues can form, which the simulation must show.
func (q *Question) replaysLogAlone() bool {
	changesCluster := func(set string) bool { return strings.HasPrefix(set, "cluster") }
	isSameCluster := q.options.Down == "" && !slices.ContainsFunc(q.options.Set, changesCluster)
	return len(q.file.Load) == 1 && q.file.Load[0].Trace != "" && isSameCluster
}

// replaysBusyLog reports whether wlmsim import found queueing in the log, and [Question.replaysLogAlone] holds.
func (q *Question) replaysBusyLog() bool {
	return q.hasDistortion(scenario.LogQueueing) && q.replaysLogAlone()
}

// simplifyServedGoals lets a goal such as web.served > 99% count as one on throttling, if the file's search pools
// serve the whole log without a limit. Only throttling can then miss that goal. That matters for a log with queueing
// or rounded times, which can be allowed for only if the goals are on throttling.
func (q *Question) simplifyServedGoals() error {
	isOnServed := func(g goal) bool { return g.metric.name == "served" && g.op[0] == '>' }
	isInexact := q.hasDistortion(scenario.LogQueueing) || q.hasDistortion(scenario.LogCoarseTimes)
	if !q.goals.any(isOnServed) || !isInexact || !q.replaysLogAlone() {
		return nil
	}

	unlimited := q.options.filled(q.file)
	for i := range unlimited.Groups {
		unlimited.Groups[i].NodeLimit, unlimited.Groups[i].SharedLimit = scenario.NoLimit, 0
	}
	r, err := fastmodel.Run(unlimited, q.options.Seed)
	if err != nil || r.Searches.Served < r.Searches.Sent {
		return err
	}
	for i, g := range q.goals {
		q.goals[i].poolsServeAll = isOnServed(g)
	}
	return nil
}

// ignoresPools reports whether the simulated search pools must never fill, because they could only repeat the log's
// queueing. A goal such as web.rejected < 1% needs the measured pools, or it would always be met.
func (q *Question) ignoresPools() bool {
	needsPools := func(g goal) bool { return !g.boundsThrottling() && !g.metric.isLatency }
	return q.replaysBusyLog() && !q.goals.any(needsPools)
}

// enlargePools overrides the size of the search pools if [Question.ignoresPools] requires that.
func (q *Question) enlargePools() {
	if q.ignoresPools() {
		q.overrides = append(q.overrides, fmt.Sprint("cluster.workers=", ampleWorkers))
		q.overrideNotes.add("The logged durations already include queueing, so the simulated search pools never fill. " +
			"The latencies therefore cannot show what a limit would save, the utilization is not that of your cluster, " +
			"and the node-down check is skipped.")
	}
}

// discardMisleadingLimits removes all simulated limits if the logged durations hide the right one. Their results would
// suggest that no limit protects some searches, or that a far too high one is needed. Only the row without a limit
// remains.
func (s *limitSearch) discardMisleadingLimits() error {
	if !s.q.axes.anyLimit() {
		return nil
	}
	why := "logged durations include any time in queues, so a replay cannot show what a limit would save"
	if !s.q.goals.any(s.logHidesLimitFor) {
		misleads, err := s.queueingMisleads(s.unlimited(), variant{sample: s.sample, down: s.q.options.Down})
		if err != nil || !misleads {
			return err
		}
		why = countsQueueingTwice + ". Import a calmer period, or give only goals on throttled, without --down, " +
			"another load or a change to the cluster"
	}
	s.candidates, s.best, s.logHidesLimit = []candidate{*s.unlimited()}, 0, true
	s.chosen().Meets, s.chosen().whyFailing = false, why
	return nil
}

// countsQueueingTwice tells the user why no limit is given if [limitSearch.queueingMisleads] is true.
const countsQueueingTwice = "this replay counts the log's queueing twice, and more than doubles the logged latency"

// queueingMisleads reports whether the replay of a busy log more than doubles the mean latency of searches that decide
// the limit. Those searches then seem to need far more permits, or far more protection, than they do. unlimited has the
// results without a limit under the circumstances of v.
func (s *limitSearch) queueingMisleads(unlimited *candidate, v variant) (bool, error) {
	q := s.q
	// A limit that protects searches from another load stays, since it is meant to prevent the harm of that load.
	protectsFromOtherLoad := s.wantsLargest && len(q.file.Load) > 1
	if !q.hasDistortion(scenario.LogQueueing) || q.ignoresPools() || protectsFromOtherLoad || len(q.count.searches) == 0 {
		return false, nil
	}
	replay, err := s.replayLogAlone(unlimited, v)
	if err != nil {
		return false, err
	}

	isDoubled := func(about subject) bool {
		if replay.sampled {
			about.period = v.span(q.file.Load[0])
		}
		logged, replayed := q.count.loggedLatencies(&about).Latency, result.Together(replay.Runs(about.name)).Latency
		return logged != nil && replayed != nil && replayed.Mean > 2*logged.Mean
	}
	return q.goals.any(func(g goal) bool {
		switch {
		case s.wantsLargest:
			return replay.misses(g) && isDoubled(g.subject)
		case !g.needsPermits():
			return false
		case q.count.loggedLatencies(&g.subject).Latency != nil:
			return isDoubled(g.subject)
		}
		// The goal's searches are not in the log, but they wait in the queues of its replay.
		return slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return isDoubled(loadSubject(l.Name, "")) })
	}), nil
}

// replayLogAlone returns the results of the logged searches without a limit, under the circumstances of v and the
// other settings of the chosen row. It leaves out written loads, because the queues that they add are real.
func (s *limitSearch) replayLogAlone(unlimited *candidate, v variant) (*candidate, error) {
	isWritten := func(l scenario.Load) bool { return l.Trace == "" }
	if s.q.axes.onlyLimits() && !slices.ContainsFunc(s.q.file.Load, isWritten) {
		return unlimited, nil
	}
	var settings []string
	for i, a := range s.q.axes {
		if !a.isLimit && !s.chosen().Free {
			settings = append(settings, s.chosen().assignments[i])
		}
	}
	file, err := unlimited.file.Set(settings...)
	if err != nil {
		return nil, err
	}
	replay := []candidate{{Line: unlimited.Line, file: file}}
	v = v.with("the log alone", func(f *scenario.File) { f.Load = slices.DeleteFunc(slices.Clone(f.Load), isWritten) })
	return &replay[0], s.run(replay, v)
}

// logHidesLimitFor reports whether the searches of g need protection that a replay of the log cannot show.
func (f *finding) logHidesLimitFor(g goal) bool {
	if !g.protectsVictim() || !f.unlimited().misses(g) {
		return false
	}
	if f.q.replaysBusyLog() {
		return true
	}
	// The import cannot find queueing without the cluster, and releases up to 0.17.0 did not record it. But a replay
	// is never faster than its log, which explains why no limit meets a goal on latency that the log misses.
	return !f.chosen().Meets && f.q.count.missesLatencyGoal(g)
}

// missesLatencyGoal reports whether g is a goal on latency that the logged durations miss.
func (c *inFlightCount) missesLatencyGoal(g goal) bool {
	logged := c.loggedLatencies(&g.subject)
	return g.metric.isLatency && logged.Latency != nil && !g.met(&logged)
}

// loggedLatencies returns the statistics of the logged durations of the searches that the filter "of" selects.
func (c *inFlightCount) loggedLatencies(of *subject) result.Searches {
	var tally load.Tally
	for _, s := range c.searches {
		from := &c.senders[s.sender]
		took := from.rows[s.row].Duration
		if took > 0 && of.selects(from.origin) && of.period.covers(c.start(&s)) {
			tally.Add(outcome.Served, 1, took)
		}
	}
	return tally.Searches()
}

// adviseWithoutReplay returns the sentences that replace a recommendation if the log hides the limit. They compare the
// logged latencies with the goals, and say how to find the limit on the real cluster.
func (q *Question) adviseWithoutReplay() (all sentences) {
	for _, g := range q.goals {
		logged := q.count.loggedLatencies(&g.subject)
		if !g.metric.isLatency || logged.Latency == nil {
			continue
		}
		all.add("In the log, the %s of %s is %s.", g.metric.name, g.description, g.format(g.metric.of(&logged)))
		if g.met(&logged) && q.replaysBusyLog() && !q.ignoresPools() {
			all.add("That meets its goal, but another goal makes the replay count queueing twice. Ask about each goal alone.")
		}
	}
	return append(all,
		"If your search pools are not full, the searches are slow by themselves, and no limit helps.",
		"If another, heavy group fills the pools, find its limit on the cluster instead:",
		"1. Divide a data node's search threads by the number of coordinating nodes that receive the heavy group's searches.",
		"2. Divide that by the number of shards that one of those searches uses on the busiest data node, "+
			"but at most by 5. Round down.",
		"3. Enforce the result as the node_limit of the whole heavy group. "+
			"If that group already has a lower node_limit without \"by\", keep that number. "+
			`Send "by": null and "shared_limit": null with it. The limit can throttle many of that group's searches.`,
		"4. If the other searches still miss their goal, lower the limit. Otherwise raise it for as long as they meet the goal.",
		"If step 2 gives less than 1, start with 1. If even that is too high, "+
			"set the group's search.max_concurrent_shard_requests below the result of step 1.",
		"With several heavy groups, first share the threads among them.",
	)
}
