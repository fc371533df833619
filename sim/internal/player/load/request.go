package load

import (
	"cmp"
	"net/http"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// Request is one search or multi-search as its client sees it, over all attempts. Its times
// count from the same moment as the scenario's times, such as "at: 5s".
type Request struct {
	Planned
	Pending    int             // searches in the next attempt: 1, or the items that have not ended
	Attempts   int             // attempts that have begun so far
	Retried429 int             // 429s that the client has retried; each item of a multi-search counts
	Arrives    time.Duration   // when the next attempt reaches its node
	Outcome    outcome.Outcome // set when the request has ended
	Took       time.Duration   // from the first sending until the last response, or until the client gave up

	plan        *Plan
	sent        time.Duration
	attemptSent time.Duration // when the client sent the current attempt
	there, back time.Duration // how long the attempt and its response travel

	node  string   // node of the current attempt
	tried []string // nodes that the next attempt skips; see [Request.usable]
	moves int      // for a client with its own node, how far it has moved in the order of [failover]
	// away is the node of the first attempt in the current series of attempts without a response, or "". See
	// [Request.FailedOverFrom].
	away string

	logIndex int // index of the request's first search in the runner's [Log]

	items []Request // the items of a multi-search that have ended
}

// Request returns the request for the search s, which is due to be sent at the given time.
func (p *Plan) Request(s Planned, sent time.Duration) Request {
	sent += p.lateness(s.Number)
	_, there, back := p.trip(s.Number, 1)
	return Request{
		Planned: s,
		Pending: max(1, p.spec.Searches),
		Arrives: sent + there,
		plan:    p,
		sent:    sent,
		there:   there,
		back:    back,
	}
}

// SentAt returns when the client first sent a request.
func (r *Request) SentAt() time.Duration { return r.sent }

// BeginAttempt counts an attempt that arrives now, and chooses its node. It returns false, and ends
// the request, if the client gave up during the backoff.
func (r *Request) BeginAttempt(now time.Duration) bool {
	if at, impatient := r.givesUpAt(); r.Attempts > 0 && impatient && now > at {
		r.Outcome, r.Took = outcome.Cancelled, time.Duration(r.plan.spec.CancelAfter)
		return false
	}
	r.Attempts++
	r.attemptSent = now - r.there
	r.node = r.route()
	return true
}

// EndAttempt ends the current attempt with a response that leaves the node at the time now. If the client retries,
// it sets Arrives and returns true. Otherwise it sets Outcome and Took.
func (r *Request) EndAttempt(now time.Duration, response Response) (retry bool) {
	response.Disconnected = response.Disconnected || r.TooLate(now)
	seen := now + r.back // when the client gets the response
	expiry, expires := r.expiresAt()
	expired := expires && response.Disconnected && seen >= expiry
	if expired {
		seen = expiry
	}
	if expired || (response.Status == 0 && !response.Disconnected) {
		r.avoidNode(seen)
	}

	took := seen - r.sent
	retries429 := false
	switch {
	case expired: // Do not record the node in r.away, because it may only be slow.
		retry = r.plan.again(0, r.Attempts)
		r.moves++
	case !r.IsMulti() || response.Disconnected || response.Status != http.StatusOK:
		retry = r.retries(response, r.Pending)
		retries429 = retry && response.Status == http.StatusTooManyRequests
	case response.Items == nil || len(*response.Items) != r.Pending:
		response.Status = http.StatusBadGateway // The items do not match the request, so count an error.
	default:
		for _, item := range *response.Items {
			if !r.retries(item, 1) {
				r.endItem(item.Outcome(), took)
			} else if item.Status == http.StatusTooManyRequests {
				retries429 = true
			}
		}
		retry = r.Pending > 0
	}
	if !retry {
		r.Outcome, r.Took = response.Outcome(), took
		return false
	}

	wait, there, back := r.plan.trip(r.Number, r.Attempts+1)
	// The retry must not arrive before now. After a timeout, now is when the node has learned of the
	// disconnection, which is later than the client gave up. A retry with a shorter latency could otherwise arrive
	// in the past.
	r.Arrives = max(now, seen+wait+there)
	r.there, r.back = there, back
	r.updateTried(retries429)
	return true
}

// updateTried updates the list of nodes that the next attempt skips. retries429 is true if that attempt retries a
// 429.
//
// Behind a proxy, a retry of a 429 after a backoff comes from the application, since proxies do not back off. The
// proxy takes it for a new request, and may send it to the same full node, so the list is cleared. A retry without
// a backoff can be the proxy's own, as with nginx's http_429 and max_fails=0. It skips the nodes that were tried,
// as a failover does.
func (r *Request) updateTried(retries429 bool) {
	isNewRequest := retries429 && r.plan.spec.Retry.Wait > 0 && r.plan.via.isProxy
	switch {
	case isNewRequest:
		r.tried = r.tried[:0]
	case !r.plan.via.pinned:
		r.tried = append(r.tried, r.node)
	}
}

// retries reports whether the client resends some searches after this response. If so, it also records the 429s,
// or the node that gave no response.
func (r *Request) retries(response Response, searches int) bool {
	if response.Disconnected || !r.plan.again(response.Status, r.Attempts) {
		return false
	}
	if response.Status == 0 {
		r.away = cmp.Or(r.away, r.Node())
		r.moves++
		return true
	}
	r.away = ""
	if response.Status == http.StatusTooManyRequests {
		r.Retried429 += searches
	}
	return true
}

// endItem ends one item of a multi-search. The request's count of retried 429s moves to that item, so that each
// 429 is counted only once.
func (r *Request) endItem(o outcome.Outcome, took time.Duration) {
	item := *r
	item.Outcome, item.Took = o, took
	r.items = append(r.items, item)
	r.Pending--
	r.Retried429 = 0
}

// Searches yields the searches of a request that has ended: itself, or each of its items.
func (r *Request) Searches(yield func(*Request) bool) {
	if !r.IsMulti() {
		yield(r)
		return
	}
	for r.Pending > 0 { // The remaining items get the outcome of the whole request.
		r.endItem(r.Outcome, r.Took)
	}
	for i := range r.items {
		if !yield(&r.items[i]) {
			return
		}
	}
}

// IsMulti reports whether the request is a multi-search.
func (r *Request) IsMulti() bool { return r.plan.spec.Searches > 0 }

// Node returns the node of the current attempt, or "" before the first.
func (r *Request) Node() string { return r.node }

// FailedOverFrom returns the node from which a request has failed over: an earlier attempt got no response from
// that node, and the current attempt goes to another one. If several attempts in a row got no response, it returns
// the node of the first. It returns "" if the request has not failed over. An attempt that reached retry.timeout
// does not count, because its node may only be slow.
func (r *Request) FailedOverFrom() string {
	if r.away == "" || r.away == r.Node() {
		return ""
	}
	return r.away
}

// Coordinators returns the nodes over which a request's load is balanced. The caller must not modify them.
func (r *Request) Coordinators() []string { return r.plan.via.nodes }

// ID returns the name of the current attempt, from which data nodes derive its service times.
func (r *Request) ID() string { return searchname.Attempt(r.plan.spec.Name, r.Number, r.Attempts) }

// givesUpAt returns when the client gives up the whole request because of cancel_after, or false if the load does
// not set that key.
func (r *Request) givesUpAt() (at time.Duration, ok bool) {
	limit := time.Duration(r.plan.spec.CancelAfter)
	return r.sent + limit, limit > 0
}

// expiresAt returns when the current attempt reaches retry.timeout. It returns false if there is no such timeout,
// or if the client gives up the whole request by then.
func (r *Request) expiresAt() (at time.Duration, ok bool) {
	retry := r.plan.spec.Retry
	if retry == nil || retry.Timeout == 0 {
		return 0, false
	}
	at = r.attemptSent + time.Duration(retry.Timeout)
	last, impatient := r.givesUpAt()
	return at, !impatient || at < last
}

// attemptDeadline returns when the client stops waiting for the current attempt, if it ever does.
func (r *Request) attemptDeadline() (at time.Duration, ok bool) {
	if at, ok := r.expiresAt(); ok {
		return at, true
	}
	return r.givesUpAt()
}

// TooLate reports whether the client will have disconnected before it gets a response that leaves the node at the
// time now.
func (r *Request) TooLate(now time.Duration) bool {
	at, ok := r.attemptDeadline()
	return ok && now+r.back > at
}

// DisconnectsAt returns when the node learns that the client has stopped waiting for the current attempt. It
// returns false if the client waits forever.
func (r *Request) DisconnectsAt() (at time.Duration, ok bool) {
	at, ok = r.attemptDeadline()
	return at + r.back, ok
}

// Successor returns the next search of r's client in a closed load, and when the client sends it. now is when r's
// last response leaves its node. Successor returns false for an open load, and if the load has ended by then.
func (r *Request) Successor(now time.Duration) (s Planned, sent time.Duration, ok bool) {
	spec := r.plan.spec
	sent = now + r.back + r.plan.think(r.Number)
	// Let some time pass. Without latency and think time, a throttled client would otherwise send searches forever
	// at one instant.
	if sent == r.sent {
		sent += time.Millisecond
	}
	if spec.Clients == 0 || sent >= time.Duration(spec.From+spec.For) {
		return Planned{}, 0, false
	}
	return r.plan.search(r.Number + uint64(spec.Clients)), sent, true
}
