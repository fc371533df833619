package opensearch

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A transfer of the leadership may take leadTimeout. The new leader is looked for every leadPollInterval.
const (
	leadTimeout      = 30 * time.Second
	leadPollInterval = 20 * time.Millisecond
)

const votingExclusions = "/_cluster/voting_config_exclusions"

// startLead starts a "lead" step, without waiting for its end. OpenSearch has no request for that, but a leader
// without a vote steps down. So the step takes the votes of the unwanted managers away for a moment.
func (b *backend) startLead(a *scenario.Action) {
	_, state := b.Newest()
	excluded := []string{state.Leader}
	switch to := a.Lead.Node; {
	case b.isTransferring.Load():
		b.player.Observer.EffectKnown(a, errors.New("another transfer was under way"))
		return
	case state.Leader == "":
		b.player.Observer.EffectKnown(a, errors.New("there is currently no leader"))
		return
	case state.Leader == to:
		b.player.Observer.EffectKnown(a, nil)
		return
	case to != scenario.Any:
		excluded = slices.DeleteFunc(b.player.File().NodesWith(cluster.Manager), func(name string) bool { return name == to })
	}

	b.isTransferring.Store(true)
	b.player.Clients.Go(func() {
		defer b.isTransferring.Store(false)
		leader, err := b.transfer(state.Leader, excluded)
		b.player.Observer.EffectKnown(a, err)
		if err := b.restoreVotes(leader); err != nil { // Do that after a failure too, which may have come late.
			b.cluster.doubt(fmt.Sprintf("after the step %q, not all managers got their votes back: %v", a, err))
		}
	})
}

// transfer excludes some managers from voting, and waits until another leads. It returns that leader, or the earlier
// one if it fails.
func (b *backend) transfer(earlier string, excluded []string) (leader string, err error) {
	ctx, cancel := context.WithTimeout(b.player.Context(), leadTimeout)
	defer cancel()
	if _, err := b.cluster.Do(ctx, earlier, http.MethodPost, votingExclusions+"?node_names="+strings.Join(excluded, ","), ""); err != nil {
		return earlier, err
	}
	isElected := func() bool {
		_, state := b.Newest()
		leader = state.Leader
		return leader != "" && !slices.Contains(excluded, leader)
	}
	if !poll(ctx, leadPollInterval, isElected) {
		return earlier, errors.New("no other manager was elected in time")
	}
	return leader, nil
}

// restoreVotes ends all exclusions, and waits until the leader has changed the voting configuration accordingly.
func (b *backend) restoreVotes(leader string) error {
	ctx, cancel := context.WithTimeout(b.player.Context(), leadTimeout)
	defer cancel()
	if _, err := b.cluster.Do(ctx, leader, http.MethodDelete, votingExclusions+"?wait_for_removal=false", ""); err != nil {
		return err
	}
	_, err := b.cluster.Do(ctx, leader, http.MethodGet, "/_cluster/health?wait_for_events=languid", "")
	return err
}
