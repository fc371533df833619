package opensearch

import (
	"context"
	"errors"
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

// lead makes the leader hand over to the named manager, or to any other. OpenSearch has no request for that, but a
// leader without a vote steps down. So lead takes the votes of the other managers away for a moment.
func (b *backend) lead(to string) error {
	_, before := b.Newest()
	if before.Leader == "" {
		return errors.New("there is currently no leader")
	}
	if before.Leader == to {
		return nil
	}
	excluded := []string{before.Leader}
	if to != scenario.Any {
		excluded = slices.DeleteFunc(b.player.File().NodesWith(cluster.Manager), func(name string) bool { return name == to })
	}

	const exclusions = "/_cluster/voting_config_exclusions"
	ctx, cancel := context.WithTimeout(b.player.Context(), leadTimeout)
	defer cancel()
	leader := before.Leader
	_, err := b.cluster.Do(ctx, leader, http.MethodPost, exclusions+"?node_names="+strings.Join(excluded, ","), "")
	if err == nil {
		leader, err = b.awaitLeaderBut(ctx, excluded)
	}

	// Give the votes back even after a failure, since the exclusion may have taken effect.
	if err != nil {
		leader = before.Leader
	}
	_, restoreErr := b.cluster.Do(b.player.Context(), leader, http.MethodDelete, exclusions+"?wait_for_removal=false", "")
	return errors.Join(err, restoreErr)
}

// awaitLeaderBut waits for a leader that is not among the excluded nodes, and returns its name.
func (b *backend) awaitLeaderBut(ctx context.Context, excluded []string) (string, error) {
	for {
		if _, now := b.Newest(); now.Leader != "" && !slices.Contains(excluded, now.Leader) {
			return now.Leader, nil
		}
		select {
		case <-time.After(leadPollInterval):
		case <-ctx.Done():
			return "", errors.New("no other manager was elected in time")
		}
	}
}
