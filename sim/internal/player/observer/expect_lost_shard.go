package observer

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

const (
	lostShardNote = "a search was served from a shard whose last copy had been on a lost disk; in OpenSearch that shard stays missing, " +
		"so the search gets partial results or 503, whereas wlmsim gives a node its shards back"
	lostShardDoubt = "this run does not predict what searches get, because it has served one from a shard whose last copy was on a lost disk\n" +
		"give the index more replicas, or remove disk: lost"
)

// ServedLostShard records that a search was served from a shard that OpenSearch would have lost for good. From then on,
// the run no longer predicts what searches get.
func (o *Observer) ServedLostShard() {
	o.NoteDifference(lostShardNote)
	// A generated test checks wlmsim itself, and not what OpenSearch would do.
	if o.playing.Load() && !o.script.File.Generated {
		o.servedLostShard.Store(true)
	}
}

// unlessShardIsLost returns the check of an expectation that has just been evaluated. It is inconclusive if the
// expectation is about searches, and [Observer.ServedLostShard] has been called. That goes for a failure too, since
// OpenSearch may well meet the expectation. step is nil for a top-level expectation.
func (o *Observer) unlessShardIsLost(c check.Result, step *scenario.Action, program *expression.Program) check.Result {
	if !o.script.Explored && o.servedLostShard.Load() && c.Verdict != check.Inconclusive && o.isAboutSearches(step, program) {
		c.Verdict, c.Message = check.Inconclusive, lostShardDoubt
	}
	return c
}

// isAboutSearches reports whether an expectation reads the responses to searches, or anything that counts searches.
func (o *Observer) isAboutSearches(step *scenario.Action, program *expression.Program) bool {
	showsSearches := func(a *scenario.Action) bool { return a.Search != nil || a.GetStats != nil }
	if step != nil && step.Answered() {
		return showsSearches(step)
	}
	sources, responses := program.Sources(), program.Responses()
	isRead := func(a *scenario.Action) bool { return showsSearches(a) && slices.Contains(responses, a.ID()) }
	return sources.Loads || sources.Counters || sources.Permits || slices.ContainsFunc(o.script.Actions, isRead)
}
