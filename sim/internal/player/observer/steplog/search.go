package steplog

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/wlm"
)

// search is what the nodes have reported of one search of a step, or of one item of a multi-search.
type search struct {
	name   string
	step   *step
	status int
	// groupWasPut means that a put_group step for the search's group had started before the search, and that no
	// delete_group for it had followed.
	groupWasPut bool
	// hasRole means that the scenario gives the search's user a role.
	hasRole bool
	// admissions has the search's own admission, and then those of its nested and remote searches.
	admissions []*admission
}

// admission is what one coordinator has decided about a search.
type admission struct {
	name, node, group string
	lag               *lag              // the registration lag in which the search was admitted or counted, or nil
	limited           bool              // The group had a limit in the state that the search has read.
	by                cluster.Attribute // what that limit applies to, such as each user

	permit      string // "permit" or "shared permit", if it has acquired one
	held, limit int    // the number of permits held in that permit's bucket, and the bucket's limit

	// isWaiting means that the search is in a plugin's limiter or a request queue, since the time waitsSince. waited is
	// for how long, once the wait or the client's request has ended.
	isWaiting          bool
	waitsSince, waited time.Duration
	// behind names the holders of the permits when the search joined a request queue, and ahead counts the searches that
	// were in that queue. dissolved says why the search has left it without a permit.
	behind, dissolved string
	ahead             int
	// whyNotQueued says why a search was throttled although its bucket's request queue had room.
	whyNotQueued string

	// triedBucket and triedLimit describe the local bucket in which the search has tried to acquire a permit.
	// triedLimit is reset to 0 once [admission.localBucketWasFull] has recorded that bucket's holders.
	triedBucket          nodestate.BucketID
	triedLimit           int
	holders              []string // one clause for each bucket that was full
	sharedBucketFull     bool
	throttled, monitored bool
	miscounted           string // text for a 429 that is missing from the group's total_throttled
}

// observe reads an event of the search, or of one of its nested or remote searches. current is the registration
// lag that the event's node is in, or nil.
func (s *search) observe(e *history.Event, h *holders, current *lag) {
	if probe.Step(e.Kind) == probe.CoordinatorRead {
		limited := e.Limit+e.Values.SharedLimit > 0
		a := &admission{name: e.Search, node: e.Node, group: e.Group, lag: current, limited: limited}
		a.by = cluster.Attribute(e.Values.By)
		if e.Values.Page && e.Values.QueueSize > 0 {
			a.whyNotQueued = "a later page of a scroll never waits in the request queue"
		}
		s.admissions = append(s.admissions, a)
	} else if i := slices.IndexFunc(s.admissions, func(a *admission) bool { return a.name == e.Search }); i >= 0 {
		s.admissions[i].observe(e, h, current)
	}
}

func (a *admission) observe(e *history.Event, h *holders, current *lag) {
	switch probe.Step(e.Kind) {
	case probe.AcquireBegin:
		a.triedBucket, a.triedLimit = h.nodes.Process(e.Node).Bucket(e.Bucket), e.Limit
	case probe.LimiterCalled:
		a.isWaiting, a.waitsSince = true, e.At
	case probe.Queued:
		a.isWaiting, a.waitsSince = true, e.At
		a.behind = cmp.Or(h.names(sightingsOf(h.nodes.Permits(a.triedBucket))), "other searches")
		a.ahead = h.nodes.Queue(a.triedBucket).Len() - 1
	case probe.Dequeued:
		a.isWaiting, a.waited, a.dissolved = false, e.Values.Waited, history.WhyDissolved(e.Detail)
	case probe.LimiterReturned:
		a.endWait(e.At)
	case probe.Acquired:
		a.permit, a.held, a.limit = "permit", e.Held, e.Limit
	case probe.AcquireRollback:
		a.localBucketWasFull(h)
	case probe.SharedAsk:
		a.localBucketWasFull(h)
		h.requested(e)
	case probe.SharedGrant:
		// Ignore the grant if the search already has a permit. The grant is then a late one, for an earlier
		// repetition that had the same name and has stopped waiting.
		if a.permit == "" {
			a.held, a.limit = e.Held, e.Limit
		}
	case probe.SharedAnswered:
		switch held := h.answered(e); e.Detail {
		case wlm.SharedGranted:
			a.permit = "shared permit"
		case wlm.SharedFull:
			a.sharedBucketFull = true
			a.holders = append(a.holders, h.describe(held, e.Limit, "shared permit"))
		}
	case probe.Observed:
		a.localBucketWasFull(h)
		a.monitored = true
	case probe.Rejected:
		a.localBucketWasFull(h)
		a.throttled = true
		if e.Values.GroupFull {
			a.whyNotQueued = history.GroupQueuesFull
		}
	case probe.Counted:
		a.lag = cmp.Or(a.lag, current)
		if e.Detail == "" {
			a.miscounted = "not counted in total_throttled"
		} else if e.Detail != e.Group {
			a.miscounted = "counted in total_throttled of " + e.Detail
		}
	}
}

// endWait ends the search's wait in a plugin's limiter or a request queue, if it is still there.
func (a *admission) endWait(at time.Duration) {
	if a.isWaiting {
		a.isWaiting, a.waited = false, at-a.waitsSince
	}
}

// localBucketWasFull records who holds the permits of the local bucket. It is called at the first event after the
// search has failed to acquire one. Waiting for the 429 would be too late: the search may request a shared permit
// first, and the holders may end meanwhile.
func (a *admission) localBucketWasFull(h *holders) {
	if a.triedLimit > 0 {
		a.holders = append(a.holders, h.describe(sightingsOf(h.nodes.Permits(a.triedBucket)), a.triedLimit, "permit"))
		a.triedLimit = 0
	}
}

func (s *search) ending() searchEnding {
	ending := searchEnding{status: s.status}
	switch s.status {
	case http.StatusOK:
		ending.servedWithPermit = len(s.admissions) > 0 && s.admissions[0].permit != ""
	case http.StatusTooManyRequests:
		if i := slices.IndexFunc(s.admissions, func(a *admission) bool { return a.throttled }); i >= 0 {
			ending.throttled, ending.sharedBucketFull = true, s.admissions[i].sharedBucketFull
		}
	}
	return ending
}

// describe adds the facts from the nodes' events to r, which so far has only what the client has seen.
func (s *search) describe(r *repetition) {
	if len(s.admissions) == 0 {
		return
	}
	own := s.admissions[0]
	r.waited, r.behind, r.ahead = own.waited, own.behind, own.ahead
	if own.permit != "" {
		r.permit, r.held, r.bucket = own.permit, own.held, own.describeBucket()
	}
	clauses := own.whyNoPermit(s)
	for _, part := range s.admissions[1:] {
		if part.waited > r.waited {
			r.waited, r.behind, r.ahead = part.waited, part.behind, part.ahead
		}
		if clause := part.describePart(); !slices.Contains(clauses, clause) {
			clauses = append(clauses, clause)
		}
	}
	// Mention the lag only if it began after the step's first start. The row stands at that first start, so the
	// lag's bracket in the table does not enclose the row.
	if own.lag != nil && own.lag.from.position > s.step.position {
		clauses = append(clauses, "during the registration lag")
	}
	r.facts = join(clauses...)
}

func (a *admission) describeBucket() string {
	return fmt.Sprintf("of %d in group %q", a.limit, a.group)
}

// whyNoPermit returns the clauses that explain why a search has acquired no permit, such as `group "g" has no
// limit`. It returns nil if the search has acquired one.
func (a *admission) whyNoPermit(s *search) []string {
	served, named := s.status == http.StatusOK, s.step.namedGroup()
	ungrouped := a.group == "" || a.group == cluster.DefaultGroupID
	switch {
	case a.permit != "":
		return nil
	case a.throttled && served:
		return []string{"over the limit, but admitted", join(a.holders...), a.miscounted}
	case a.throttled:
		return []string{join(a.holders...), a.whyNotQueued, a.miscounted}
	case a.dissolved != "":
		return []string{"started without a permit, because " + a.dissolved}
	case a.monitored:
		return []string{fmt.Sprintf("ran without a permit, because group %q is in monitor mode", a.group), join(a.holders...)}
	case !served: // Give no reason, because the search may have failed before it reached the throttle.
		return nil
	case a.limited && s.lacks(a.by):
		attribute, _ := throttleby.Lookup(a.by) // A search can lack only an attribute that is listed there.
		return []string{fmt.Sprintf("ran without a permit; the limit is per %s, but the search has no %[1]s", attribute.Noun)}
	case a.limited:
		return []string{fmt.Sprintf("ran without a permit; the node skipped the limit of group %q", a.group)}
	case ungrouped && named != "" && named != cluster.DefaultGroupID:
		clause := fmt.Sprintf("%s did not know group %q", a.node, named)
		if s.groupWasPut {
			clause += " yet"
		}
		return []string{clause}
	case ungrouped:
		return []string{"in no workload group"}
	}
	return []string{fmt.Sprintf("group %q has no limit", a.group)}
}

// lacks reports whether the search was sent without the user or role that a per-user or per-role limit needs. It
// is false for a page of a scroll, whose step need not repeat the user.
func (s *search) lacks(by cluster.Attribute) bool {
	sent := s.step.action.Search
	return sent.PageOf == "" && (by == cluster.ByUsername && sent.User == "" || by == cluster.ByRole && !s.hasRole)
}

// describePart returns the clauses for a nested or remote search that was throttled or held a permit.
func (a *admission) describePart() string {
	where := "in a nested search"
	if _, alias, remote := searchname.CutRemote(a.name); remote {
		where = fmt.Sprintf("on cluster %q", alias)
	}
	switch {
	case a.throttled:
		return join("throttled "+where, join(a.holders...), a.miscounted)
	case a.permit != "":
		return fmt.Sprintf("held a %s of group %q %s", a.permit, a.group, where)
	}
	return ""
}
