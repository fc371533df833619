package control

import (
	"fmt"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
)

// InjectedFailure makes searches fail on purpose, for example with a 429, or slows them down. A PUT
// /_wlmsim/throttle stores it in the cluster state. It is not a [Fault]: it outlasts heal and a restart, and the
// nodes do not count the searches that it fails.
type InjectedFailure struct {
	ID      string  `json:"id"` // differs for each PUT
	Kind    string  `json:"kind"`
	Next    int     `json:"next,omitzero"` // the number of searches that it will still affect; 0: no limit
	User    string  `json:"user,omitzero"` // "": all users
	Share   float64 `json:"share"`
	UntilMs int64   `json:"until,omitzero"` // in Unix milliseconds; 0: no end
}

func injectedFailureOf(t *cluster.Trouble) *InjectedFailure {
	if t == nil {
		return nil
	}
	return &InjectedFailure{ID: t.ID, Kind: t.Kind, Next: t.Next, User: t.User, Share: t.Share, UntilMs: t.Until}
}

// injectedAt returns the node's injected failure, or nil if it has none or the failure has expired by now. Expiry
// is checked here because a paused node's report is from before the pause, and can still have the failure.
func (r *Report) injectedAt(now time.Time) *InjectedFailure {
	if r == nil || r.InjectedFailure == nil {
		return nil
	}
	if until := r.InjectedFailure.UntilMs; until != 0 && now.UnixMilli() >= until {
		return nil
	}
	return r.InjectedFailure
}

// describeInjected returns [Status.Injected].
func (s *Status) describeInjected(now time.Time) string {
	var sentences []string
	if f := s.Newest().injectedAt(now); f != nil {
		sentences = append(sentences, f.describe(now))
	}
	if outdated := s.describeOutdatedInjection(now); outdated != "" {
		sentences = append(sentences, outdated+".")
	}
	return strings.Join(sentences, " ")
}

// describeOutdatedInjection names the nodes that have missed the end or the replacement of an injected
// failure, or returns "".
func (s *Status) describeOutdatedInjection(now time.Time) string {
	current := s.Newest().injectedAt(now)
	var names []string
	for _, n := range s.Nodes {
		if own := n.injectedAt(now); own != nil && (current == nil || own.ID != current.ID) {
			names = append(names, n.Name)
		}
	}
	if names == nil {
		return ""
	}
	return "An injected failure that has ended is still in the outdated cluster state of " + english.Enumerate(names)
}

// describe says in sentences what the failure does, and how to end it.
func (f *InjectedFailure) describe(now time.Time) string {
	searches := "all searches"
	if f.Share < 1 {
		searches = fmt.Sprintf("%.6g%% of the searches", 100*f.Share)
	}
	if f.User != "" {
		searches += fmt.Sprintf(" of user %q", f.User)
	}
	text := fmt.Sprintf("An injected failure of kind %q is in force: %s %s.", f.Kind, searches, f.effect())

	var ends []string
	if f.Next == 1 {
		ends = append(ends, "after it has affected 1 more search")
	} else if f.Next > 1 {
		ends = append(ends, fmt.Sprintf("after it has affected %d more searches", f.Next))
	}
	if f.UntilMs != 0 {
		left := time.UnixMilli(f.UntilMs).Sub(now)
		ends = append(ends, fmt.Sprint("in ", max(time.Second, left.Round(time.Second))))
	}
	if ends != nil {
		text += " It ends " + strings.Join(ends, ", or ") + "."
	}
	return text + " To end it now, send DELETE /_wlmsim/throttle to any node."
}

// effect says what happens to the searches that the failure affects.
func (f *InjectedFailure) effect() string {
	switch f.Kind {
	case "throttle", "resources", "pool":
		return "get a 429 that the nodes do not count"
	case "unavailable":
		return "get a 503 that the nodes do not count"
	case "disconnect":
		return "lose their connection, and the nodes do not count them"
	case "slow":
		return "are slowed down"
	}
	return "are affected"
}

// logInjected logs the start and the end of an injected failure, and marks them in the history. newest is the
// report of the node with the newest cluster state. That state must not be older than the state at the previous
// call.
func (n *narrator) logInjected(newest *Report) {
	now := time.Now()
	before, f := n.injected, newest.injectedAt(now)
	n.injected = f
	switch {
	case f == nil && before != nil:
		n.logAndMark(fmt.Sprintf("the injected failure of kind %q has ended", before.Kind))
	case f != nil && (before == nil || before.ID != f.ID):
		n.history.mark(fmt.Sprintf("an injected failure of kind %q is in force", f.Kind))
		n.logf("%s", f.describe(now))
	}
}
