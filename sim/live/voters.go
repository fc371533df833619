package live

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/control"
)

// checkVoters returns an error if no member can win an election, because the Raft configuration
// of each needs managers that are unavailable; those are given by name, with the reason.
// Managers that have left no longer vote, which [record.check] cannot know. A configuration may
// be stale, so it also logs them all if ctx lasts for [control.LongElection].
func (c *Cluster) checkVoters(ctx context.Context, unavailable map[string]string, log *slog.Logger) error {
	var needs []string
	electable := false
	for _, m := range c.Members {
		report, err := reportOf(ctx, m)
		if err != nil { // Its voters are unknown. Ready reports a node that has failed.
			electable = true
			continue
		}
		voters := slices.Sorted(maps.Keys(report.Voters))
		if len(voters) == 0 {
			continue
		}

		var reasons []string
		for _, name := range voters {
			if reason := unavailable[name]; reason != "" {
				reasons = append(reasons, reason)
			}
		}
		electable = electable || 2*len(reasons) < len(voters)
		need := fmt.Sprintf("an election needs %d of the voters (%s)", len(voters)/2+1, strings.Join(voters, ", "))
		needs = append(needs, strings.Join(append([]string{m.Name() + ": " + need}, reasons...), "; "))
	}

	if !electable && needs != nil {
		return OptionsError{fmt.Errorf("the stored cluster cannot elect a leader. According to each node:\n  %s",
			strings.Join(needs, "\n  "))}
	}

	select {
	case <-ctx.Done():
	case <-time.After(control.LongElection):
		if log != nil {
			log.Warn(c.describeSlowStart(ctx, unavailable), "voters", strings.Join(needs, ". "))
		}
	}
	return nil
}

// describeSlowStart says what a start that is taking long waits for.
func (c *Cluster) describeSlowStart(ctx context.Context, unavailable map[string]string) string {
	const waiting = "still waiting for the nodes to become ready"
	hasEnoughVoters := false
	for _, m := range c.Members {
		report, err := reportOf(ctx, m)
		if err != nil || report.Leader != "" { // Ready reports a node that has failed.
			return waiting
		}
		// Only a voter can be elected, so the configurations of other nodes do not matter.
		if _, isVoter := report.Voters[m.Name()]; isVoter && c.majorityRuns(report, unavailable) {
			hasEnoughVoters = true
		}
	}

	if hasEnoughVoters {
		return waiting + ": enough voters are running, but they have elected no leader; " + control.NoLeaderSteps
	}
	return waiting + ": there is no leader; " + control.NoLeaderSteps
}

// majorityRuns reports whether more than half of a node's voters are running. Of a voter that joined from
// outside, only gossip knows.
func (c *Cluster) majorityRuns(report *control.Report, unavailable map[string]string) bool {
	running := 0
	for name, isAlive := range report.Voters {
		if slices.ContainsFunc(c.Places, func(p Place) bool { return p.Name == name }) {
			isAlive = unavailable[name] == "" // A manager that has lost its directory runs, but cannot vote.
		}
		if isAlive {
			running++
		}
	}
	return running > len(report.Voters)/2
}
