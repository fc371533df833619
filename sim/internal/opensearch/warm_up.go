package opensearch

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// warmUpText is a scenario that makes Java load the code of searches, updates and failures. Otherwise the first
// request for a shared permit takes longer than the 200 ms for which its coordinator waits.
const warmUpText = `
cluster: {managers: 1, data: 2, workers: 2, queue: 2, indices: {logs: {shards: 2, replicas: 1}}}
groups: {g: {resource_limits: {cpu: 1}}}
load:
  single: {group: g, user: ann, clients: 4, think: 20ms, via: m1, for: 3s}
  multi: {group: g, user: bob, clients: 1, think: 200ms, searches: 2, for: 3s}
  full: {burst: 20, from: 1500ms, takes: 50ms}
steps:
  - {at: 0s, search: scroll, scroll: 1m, size: 1}
  - {after: scroll, search: page, page_of: scroll}
  - {at: 0s, search: left, takes: 5s}
  - {at: 1s, end: left}
  - {at: 0s, put_group: g, node_limit: 1, shared_limit: 2, by: username, via: d1}
  - {at: 0s, put_settings: {search.max_keep_alive: 1h}}
  - {at: 0s, get_stats: g}
  - {at: 2s, crash: d2, for: 100ms}
`

// WarmUp makes the nodes of later clusters respond without the delays of a new process. It plays a scenario on a
// cluster of its own, so that no later counter includes its searches. It ignores the responses, since a release
// without the throttle rejects the limits.
func (j *JVM) WarmUp(ctx context.Context) error {
	f, err := scenario.Parse("warm-up", []byte(warmUpText))
	if err != nil {
		return err
	}
	f = f.Filled()
	c, err := j.StartFor(ctx, f)
	if err != nil {
		return err
	}
	_, err = c.Play(ctx, f, world.Options{})
	return errors.Join(err, c.Stop(ctx))
}
