package datanode

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

type contextKey struct {
	id    wire.ContextID
	shard wire.ShardID
}

// readerContext is the state of a scroll or a point in time on one shard. It is
// guarded by the node's lock.
type readerContext struct {
	contextKey
	point    bool
	primary  bool   // the shard copy is the primary
	matches  stream // of a scroll's query
	returned int    // number of hits that a scroll has returned so far

	created   time.Time
	keepAlive time.Duration
	expires   time.Time // if it is not in use
	users     int       // number of searches that use it
}

func (x *readerContext) expired(now time.Time) bool { return x.users == 0 && !now.Before(x.expires) }

// release ends the use by one search and restarts the keep-alive.
func (x *readerContext) release(now time.Time) {
	x.users--
	x.expires = now.Add(x.keepAlive)
}

// useContext finds or opens the context of a search and marks it as used until
// releaseContexts.
func (d *DataNode) useContext(s *shardSearch, r *wire.SearchRequest, shard wire.ShardID, state *cluster.State) *cluster.Error {
	limits := state.Scrolls()
	if r.Point {
		limits = state.Points()
	}
	if limits.KeepAlive >= 0 && r.KeepAlive > limits.KeepAlive {
		d.failScroll(r, shard)
		return errKeepAlive(r.Point, r.KeepAlive, limits.KeepAlive)
	}
	now, key := time.Now(), contextKey{r.Context, shard}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropExpiredLocked(now)
	x := d.contexts[key]
	switch {
	case r.Phase == wire.Query && x == nil:
		return errMissing(r.Context)
	case r.Phase == wire.Query:
		x.keepAlive = max(x.keepAlive, r.KeepAlive) // a search never shortens it
	case x != nil:
		return cluster.Errorf(cluster.IllegalArgument, "the context of shard %v is already open", shard)
	case d.countLocked(r.Point) >= limits.Max:
		return errTooMany(r.Point, limits.Max)
	default:
		key.id, key.shard.Index = wire.ContextID(strings.Clone(string(key.id))), strings.Clone(key.shard.Index) // the originals would keep the whole message in memory
		x = &readerContext{contextKey: key, point: r.Point, matches: s.matches, created: now, keepAlive: r.KeepAlive}
		x.primary = state.Index(shard.Index).ShardNodes[shard.Shard] == d.config.Node
		d.contexts[key] = x
		d.countContextLocked(x, func(n *wire.ContextCount) { n.Open++ })
	}
	x.users++
	s.context = x
	if !x.point {
		s.matches, s.skip = x.matches, x.returned
	}
	return nil
}

// releaseContexts ends the use of contexts. With drop it also deletes them: if
// the search that opened them has failed, no client can use them.
func (d *DataNode) releaseContexts(searches []shardSearch, drop bool) {
	now := time.Now()
	for _, s := range searches {
		if s.context == nil {
			continue
		}
		d.mu.Lock()
		s.context.release(now)
		if drop {
			d.closeLocked(s.context.contextKey, now)
		}
		d.mu.Unlock()
	}
}

// failScroll frees the context of a scroll whose page has failed on a shard, so that a retry
// finds nothing. As in OpenSearch, a point in time survives failures.
func (d *DataNode) failScroll(r *wire.SearchRequest, shard wire.ShardID) {
	if r.Context == "" || r.Point {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closeLocked(contextKey{r.Context, shard}, time.Now())
}

// closeLocked deletes a context, if it exists.
func (d *DataNode) closeLocked(key contextKey, at time.Time) {
	x := d.contexts[key]
	if x == nil {
		return
	}
	delete(d.contexts, key)
	d.countContextLocked(x, func(n *wire.ContextCount) {
		n.Open--
		n.Closed++
		n.Time += at.Sub(x.created)
	})
}

// countContextLocked updates each counter that covers a context.
func (d *DataNode) countContextLocked(x *readerContext, update func(*wire.ContextCount)) {
	stats := d.searches[x.shard.Index]
	all, primaries := &stats.Contexts.Scrolls, &stats.PrimaryContexts.Scrolls
	if x.point {
		all, primaries = &stats.Contexts.Points, &stats.PrimaryContexts.Points
	}
	update(all)
	if x.primary {
		update(primaries)
	}
	d.searches[x.shard.Index] = stats
}

// dropOrphansLocked deletes the contexts of deleted indices.
func (d *DataNode) dropOrphansLocked(state *cluster.State, now time.Time) {
	for key, x := range d.contexts {
		if x.users == 0 && state.Index(key.shard.Index) == nil {
			d.closeLocked(key, now)
		}
	}
}

func (d *DataNode) countLocked(points bool) (n int) {
	for _, x := range d.contexts {
		if x.point == points {
			n++
		}
	}
	return n
}

// dropExpiredLocked deletes expired contexts. Every access to the contexts calls
// it first, so they need no timers.
func (d *DataNode) dropExpiredLocked(now time.Time) {
	for key, x := range d.contexts {
		if x.expired(now) {
			d.closeLocked(key, x.expires)
		}
	}
}

// manageContexts handles a request that does not search. It needs no worker and
// no service time.
func (d *DataNode) manageContexts(r *wire.SearchRequest) *wire.SearchAnswer {
	answer := emptyAnswer(r)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropExpiredLocked(time.Now())
	if r.Phase == wire.FreeScrolls || r.Phase == wire.ListPoints {
		for key, x := range d.contexts {
			if x.point && r.Phase == wire.ListPoints {
				answer.Points = append(answer.Points, wire.PointContext{ID: x.id, Shard: x.shard, Created: x.created.UnixMilli(), KeepAlive: x.keepAlive})
			} else if !x.point && r.Phase == wire.FreeScrolls {
				d.closeLocked(key, time.Now())
				answer.Freed++
			}
		}
		slices.SortFunc(answer.Points, func(a, b wire.PointContext) int { return cmp.Or(a.Shard.Compare(b.Shard), cmp.Compare(a.ID, b.ID)) })
		return answer
	}
	for _, shard := range r.Shards {
		if key := (contextKey{r.Context, shard}); d.contexts[key] != nil {
			d.closeLocked(key, time.Now())
			answer.Freed++
		}
	}
	return answer
}

// advance moves the contexts of a scroll past the hits that the client gets. Without it
// a shard would return the same hits again. Shards that have failed before are left out.
func (d *DataNode) advance(r *wire.SearchRequest, answer *wire.SearchAnswer) {
	now, advanced := time.Now(), false
	d.mu.Lock()
	d.dropExpiredLocked(now)
	for i, shard := range r.Shards {
		a, x := &answer.Shards[i], d.contexts[contextKey{r.Context, shard}]
		switch {
		case a.Failure != nil:
		case x == nil || i >= len(r.Returned):
			a.Failure = errMissing(r.Context)
		default:
			x.returned += r.Returned[i]
			x.expires = now.Add(x.keepAlive)
			advanced = true
		}
	}
	d.mu.Unlock()
	if advanced {
		d.reportContext(probe.ContextUsed, r)
		d.reportContext(probe.ContextReleased, r)
	}
}

func errMissing(id wire.ContextID) *cluster.Error {
	return cluster.Errorf(wire.ContextMissing, "No search context found for id [%s]", id)
}

func errTooMany(point bool, limit int) *cluster.Error {
	what, key := "scroll", cluster.SettingMaxScrolls
	if point {
		what, key = "Point In Time", cluster.SettingMaxPoints
	}
	return cluster.Errorf(cluster.TooMany, "Trying to create too many %s contexts. Must be less than or equal to: [%d]. "+
		"This limit can be set by changing the [%s] setting.", what, limit, key)
}

func errKeepAlive(point bool, requested, limit time.Duration) *cluster.Error {
	key := cluster.SettingMaxKeepAlive
	if point {
		key = cluster.SettingMaxPointKeepAlive
	}
	return cluster.Errorf(cluster.IllegalArgument, "Keep alive for request (%s) is too large. It must be less than (%s). "+
		"This limit can be set by changing the [%s] cluster level setting.", cluster.FormatTime(requested), cluster.FormatTime(limit), key)
}
