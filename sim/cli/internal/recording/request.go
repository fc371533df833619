package recording

import (
	"context"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/dispatch"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	// maxNameBytes bounds one search's user, roles, index and group together, so that no single search fills the
	// journal.
	maxNameBytes = 4096
	// roleSeparator joins the roles of a [request] into one string. It is not valid UTF-8, so it cannot occur in a
	// recorded role.
	roleSeparator = "\xff"
)

// request holds the parameters of a search that the journal keeps. The struct is comparable, so that searches with
// equal parameters can share one request.
type request struct {
	user, index, groupID string
	roles                string              // joined by roleSeparator
	takes                cluster.ServiceTime // each shard's service time, or zero for that of the index
	slowestShard         time.Duration       // if positive, the service time of one straggling shard
	options

	withoutHits     bool // The search asks for no hits, so it has no fetch phase.
	ignoresRules    bool // sent by wlmsim ctl burst --group
	hasExtraOptions bool // see [extraOptions]

	// omitted, if set, says why a scenario cannot express the search. The other fields are then empty.
	omitted omission
}

// options are the parts of a request for which a trace has no column. They are set for a whole load instead.
type options struct {
	timeout                   time.Duration
	setsPartial, allowPartial bool
}

func (o options) partial() *bool {
	if !o.setsPartial {
		return nil
	}
	return &o.allowPartial
}

func requestOf(ctx context.Context, q *coordinator.Request) request {
	if q.ScrollID != "" || q.PointID != "" {
		return request{omitted: scrollPages}
	}
	p, _ := wlm.PrincipalFrom(ctx) // An anonymous search has the zero value.
	r := request{
		user: p.User, roles: strings.Join(p.Roles, roleSeparator), index: q.Index, groupID: q.GroupHeader,
		takes: q.Service, slowestShard: q.SlowestShard,
		withoutHits:     q.Size == 0 || q.Count,
		ignoresRules:    dispatch.IgnoresRules(ctx),
		hasExtraOptions: len(q.Lookups) > 0 || q.Routing+q.Preference != "" || q.CancelAfter > 0 || q.MaxConcurrentShards > 0,
	}
	isText := utf8.ValidString(r.user) && utf8.ValidString(r.index) && utf8.ValidString(strings.Join(p.Roles, " "))
	if !isText || r.nameBytes() > maxNameBytes {
		return request{omitted: unwritableNames}
	}

	r.timeout = max(0, q.Timeout)
	if q.AllowPartial != nil {
		r.setsPartial, r.allowPartial = true, *q.AllowPartial
	}
	if q.ServiceTime >= 0 {
		r.takes = cluster.ServiceTime{Distribution: cluster.Constant, Mean: q.ServiceTime}
	}
	return r
}

// detached returns a copy of r with cloned strings. The original strings may be parts of an HTTP request, and would
// keep all of it in memory.
func (r *request) detached() *request {
	c := *r
	for _, text := range []*string{&c.user, &c.roles, &c.index, &c.groupID} {
		*text = strings.Clone(*text)
	}
	return &c
}

func (r *request) nameBytes() int { return len(r.user) + len(r.roles) + len(r.index) + len(r.groupID) }
