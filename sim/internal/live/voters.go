package live

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// checkVoters returns an error if no member can win an election, because the Raft configuration of each
// member needs the votes of unavailable managers. unavailable maps the names of those managers to the
// reasons. This check is more exact than [record.check], which cannot know that a manager has left and no
// longer votes.
//
// A member's configuration may be stale, so an election can fail even if this check passes. So
// checkVoters then waits for ctx to end. If that takes longer than [control.LongElection], it logs all
// configurations.
func (c *Cluster) checkVoters(ctx context.Context, unavailable map[string]string, log *slog.Logger) error {
	var needs []string
	electable := false
	for _, m := range c.Members {
		report, err := reportOf(ctx, m)
		// If the member's voters are unknown, assume that it can win. If it has failed, its Ready method
		// reports that.
		if err != nil {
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

// describeSlowStart returns the warning for a cluster that takes long to start. It says what the cluster
// is waiting for.
func (c *Cluster) describeSlowStart(ctx context.Context, unavailable map[string]string) string {
	const waiting = "still waiting for the nodes to become ready"
	hasEnoughVoters := false
	for _, m := range c.Members {
		report, err := reportOf(ctx, m)
		if err != nil || report.Leader != "" { // If the node has failed, its Ready method reports that.
			return waiting
		}
		// Consider only the nodes that are voters in their own Raft configuration, since no other node can be
		// elected.
		if _, isVoter := report.Voters[m.Name()]; isVoter && c.majorityRuns(report, unavailable) {
			hasEnoughVoters = true
		}
	}

	if hasEnoughVoters {
		return waiting + ": enough voters are running, but they have elected no leader; " + control.NoLeaderSteps
	}
	return waiting + ": there is no leader; " + control.NoLeaderSteps
}

// majorityRuns reports whether more than half of a node's voters are running. For a voter that this
// cluster did not start, such as one that joined later, it relies on the node's gossip.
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
