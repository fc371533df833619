package coordinator

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
)

// phaseOpenPoint is the [SearchError.Phase] of a point in time that cannot be opened.
const phaseOpenPoint = "create_pit"

// PointRequest is a request to open a point in time. Index, Options, Preference, Routing and
// WantDocuments mean the same as in a [Request].
type PointRequest struct {
	Index   string
	Options cluster.IndexOptions
	// KeepAlive is how long the point in time stays open after its last use. It must be positive.
	KeepAlive           time.Duration
	Preference, Routing string
	AllowPartial        bool // AllowPartial opens the point in time even if some shards fail.
	WantDocuments       bool
}

// Point describes a point in time (PIT): a set of reader contexts that several searches can use. Only
// [Coordinator.OpenPoint] sets Shards and Documents, which mean the same as in a [Response].
type Point struct {
	ID        string
	Created   time.Time
	KeepAlive time.Duration
	Shards    ShardSummary
	Documents map[string][]byte
}

// OpenPoint opens a point in time. Unlike a search, it needs no permit and is not counted in
// [Coordinator.Outcomes].
func (c *Coordinator) OpenPoint(ctx context.Context, r PointRequest) (point *Point, err error) {
	err = c.manageContexts(ctx, ActionOpenPoint, func(ctx context.Context, s *search) (err error) {
		point, err = s.openPoint(ctx, &r)
		return err
	})
	return point, err
}

func (s *search) openPoint(ctx context.Context, r *PointRequest) (*Point, error) {
	s.request = Request{
		Index:         r.Index,
		Options:       r.Options,
		Preference:    r.Preference,
		Routing:       r.Routing,
		WantDocuments: r.WantDocuments,
	}
	s.cross = s.remoteLegs()
	p, documents, err := s.planPoint(ctx)
	if err != nil {
		return nil, err
	}

	if !r.AllowPartial {
		if err := p.requireAllShards(phaseOpenPoint, "allow_partial_pit_creation"); err != nil {
			return nil, err
		}
	}

	opening := s.contextRequest(wire.OpenPoint, s.coordinator.newContextID())
	opening.KeepAlive, opening.Point = r.KeepAlive, true
	opening.Task = s.task.ID().Number
	calls, err := s.fanOut(ctx, p.calls(opening, 0), 0)
	if err != nil {
		s.freeAbandoned(ctx, requestedShards(calls), opening.Context)
		return nil, err
	}

	results, failures := collectResults(calls)
	failures = p.allFailures(failures)
	if failure := phaseError(phaseOpenPoint, len(results), failures, r.AllowPartial); failure != nil {
		s.freeAbandoned(ctx, placedShards(results), opening.Context)
		return nil, failure
	}

	return &Point{
		ID:        pointID(opening.Context, placedShards(results)),
		Created:   s.started,
		KeepAlive: r.KeepAlive,
		Documents: documents,
		Shards: ShardSummary{
			Total:      p.totalShards,
			Successful: len(results),
			Failed:     len(failures),
			Failures:   failures,
		},
	}, nil
}

// planPoint chooses the shard copies on which to open a point in time. If the request names indices of
// remote clusters, it also returns the stored documents that those clusters have sent, by index.
func (s *search) planPoint(ctx context.Context) (*plan, map[string][]byte, error) {
	if s.cross == nil {
		p, err := s.plan(&s.request)
		return p, nil, err
	}
	p, err := s.planAcrossClusters(ctx)
	return p, s.cross.documents, err
}

// pointID encodes the ID that the client gets for a point in time. The ID includes the index names,
// because a search of a point in time names no index, and the auto-tagging rules need them to choose its
// workload group.
func pointID(id wire.ContextID, shards []wire.PlacedShard) string {
	slices.SortFunc(shards, byNode)
	names := indicesOf(shards)
	slices.Sort(names)
	contexts := &wire.Contexts{Point: true, ID: id, Indices: strings.Join(slices.Compact(names), ","), Shards: shards}
	return contexts.Text()
}

// FreedPoint is the result of closing a point in time. Successful is true if every data node involved
// has closed its reader contexts for that point in time.
type FreedPoint struct {
	Successful bool   `json:"successful"`
	ID         string `json:"pit_id"`
}

// FreePoints closes the points in time with the given IDs, or all in the cluster if ids is empty. If any
// ID is invalid, it closes none. Closing one that has already expired counts as successful.
func (c *Coordinator) FreePoints(ctx context.Context, ids []string) (freed []FreedPoint, err error) {
	err = c.manageContexts(ctx, ActionFreePoints, func(ctx context.Context, s *search) (err error) {
		if len(ids) == 0 {
			points, err := s.listPoints(ctx)
			if err != nil {
				return err
			}
			for _, p := range points {
				ids = append(ids, p.ID)
			}
		}
		points := make([]*wire.Contexts, len(ids))
		for i, id := range ids {
			if points[i], err = parsePoint(id); err != nil {
				return err
			}
		}
		for i, x := range points {
			calls, err := s.fanOut(ctx, planOf(x.Shards).calls(s.contextRequest(wire.Free, x.ID), 0), 0)
			if err != nil {
				return err
			}
			_, failures := collectResults(calls)
			freed = append(freed, FreedPoint{len(failures) == 0, ids[i]})
		}
		return nil
	})
	return freed, err
}

// Points returns the cluster's open points in time, oldest first. If a data node does not respond, its
// shards are missing from the list of shards that each [Point.ID] encodes.
func (c *Coordinator) Points(ctx context.Context) (points []Point, err error) {
	err = c.manageContexts(ctx, ActionListPoints, func(ctx context.Context, s *search) (err error) {
		points, err = s.listPoints(ctx)
		return err
	})
	return points, err
}

// listPoints requests the point-in-time reader contexts of every data node, and combines those with the
// same ID into one [Point].
func (s *search) listPoints(ctx context.Context) ([]Point, error) {
	calls, err := s.fanOut(ctx, everyDataNode(s.state).calls(s.contextRequest(wire.ListPoints, ""), 0), 0)
	if err != nil {
		return nil, err
	}
	points, shards := map[wire.ContextID]Point{}, map[wire.ContextID][]wire.PlacedShard{}
	for _, call := range calls {
		if call.failure != nil {
			continue
		}
		for _, x := range call.response.Points {
			created := time.UnixMilli(x.Created)
			if earliest := points[x.ID].Created; earliest.IsZero() || created.Before(earliest) {
				points[x.ID] = Point{Created: created, KeepAlive: x.KeepAlive}
			}
			shards[x.ID] = append(shards[x.ID], wire.PlacedShard{Node: call.node, ShardID: x.Shard})
		}
	}
	list := make([]Point, 0, len(points))
	for id, p := range points {
		p.ID = pointID(id, shards[id])
		list = append(list, p)
	}
	slices.SortFunc(list, func(a, b Point) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID)) })
	return list, nil
}
