package check_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// These kinds of events exist only in tests. [observeAll] shows them to the witness of m1, as messages
// about the permit that has the name of the event's search. Detail has one of the fates below.
const (
	permitRequest = "test.request"
	permitRelease = "test.release"
)

// These are the fates of a message. Those from givenUpEarly on need a bubble.
const (
	inFlight     = "in flight"
	responded    = "responded"
	dropped      = "dropped"
	givenUpEarly = "given up early"
	timedOut     = "timed out"
	justArrived  = "just arrived"
	stuck        = "stuck in the owner's handler"
	responseLost = "handled, but the response was dropped"
)

func requests(owner, search, fate string) history.Event {
	return history.Event{Kind: permitRequest, Node: owner, Search: search, Detail: fate}
}

func releases(owner, search, fate string) history.Event {
	return history.Event{Kind: permitRelease, Node: owner, Search: search, Detail: fate}
}

func observeAll(set *check.Set, events []history.Event) {
	var witness *check.Witness
	for _, e := range events {
		if e.Kind != permitRequest && e.Kind != permitRelease {
			set.Observe(e)
			continue
		}
		if witness == nil {
			witness = set.Witness("m1", 1)
		}
		message := wlm.SharedRequest{Permit: e.Search}
		ended := witness.TransportingPermitMessage(e.Node, message, e.Kind == permitRelease)
		switch e.Detail {
		case responded:
			ended(nil)
		case dropped:
			ended(gossip.ErrGone)
		case givenUpEarly:
			time.Sleep(30*time.Second - time.Millisecond)
			ended(context.Canceled)
		case timedOut:
			time.Sleep(30 * time.Second)
			ended(context.Canceled)
		case justArrived:
			set.Witness(e.Node, 2).HandlingRelease(message)
		case stuck:
			set.Witness(e.Node, 2).HandlingRelease(message)
			time.Sleep(2 * time.Second)
		case responseLost:
			set.Witness(e.Node, 2).HandlingRelease(message)()
			ended(gossip.ErrGone)
		}
	}
}

// Owner d1 still counts the permit of search a. That must have the same verdict at the end of the run and
// when the permit causes a 429, and with or without a fault.
func TestOnlyItsOwnMessageExcusesAStrandedPermit(t *testing.T) {
	live := history.Event{Kind: history.Configured}
	released := func(fate string) []history.Event {
		return events(gets("d1", "a"), releases("d1", "a", fate), ends("a"))
	}
	grantedLate := func(fate string) []history.Event {
		return events(asks("a"), hears("a", wlm.SharedSilent), answered("a", 429), grants("d1", "a", 1), requests("d1", "a", fate))
	}
	namesake := events(asks("a"), requests("d1", "earlier permit of a", dropped), hears("a", wlm.SharedSilent), answered("a", 429))
	unwitnessed := events(asks("a"), grants("d1", "a", 1), hears("a", wlm.SharedGranted), ends("a"))
	const excused, failed = check.ExpectedFailure, check.Failed

	for _, row := range []struct {
		name   string
		events []history.Event
		want   check.Verdict
	}{
		{"release in flight", released(inFlight), excused},
		{"release dropped", released(dropped), excused},
		{"release timed out", released(timedOut), excused},
		{"release given up early", released(givenUpEarly), failed},
		{"release ignored by the owner", released(responded), failed},
		{"release just arrived", released(justArrived), excused},
		{"release stuck at the owner", released(stuck), failed},
		{"release ignored, and its response dropped", released(responseLost), failed},
		{"release never sent", events(gets("d1", "a"), ends("a")), failed},
		{"release sent to another node", events(gets("d1", "a"), releases("d2", "a", dropped), ends("a")), failed},
		{"another permit's release dropped", events(gets("d1", "a"), releases("d1", "c", dropped), ends("a")), failed},
		{"a namesake's request dropped", events(namesake, gets("d1", "a"), ends("a")), failed},
		{"grant in flight", grantedLate(inFlight), excused},
		{"grant dropped", grantedLate(dropped), excused},
		{"grant timed out", grantedLate(timedOut), excused},
		{"grant given up early", grantedLate(givenUpEarly), failed},
		{"late grant kept", grantedLate(responded), failed},
		{"very late grant, release ignored", events(grantedLate(timedOut), releases("d1", "a", responded)), failed},
		{"live, late grant not yet released", events(live, grantedLate(responded)), check.NotChecked},
		{"live, release stuck at the owner", events(live, released(stuck)), check.NotChecked},
		{"live, release dropped", events(live, released(dropped)), excused},
		{"live, release never sent", events(live, gets("d1", "a"), ends("a")), failed},
		{"no messages recorded", unwitnessed, check.NotChecked},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				owner := facts(check.Incarnation{Node: "d1", Number: 1, Permits: []wlm.GroupPermits{{Group: "g", Shared: 1}}})
				for _, fault := range [][]history.Event{nil, {cut}} {
					all := events(fault, row.events, asks("b"), hears("b", wlm.SharedFull))
					for _, invariant := range []scenario.Invariant{scenario.PermitsReturn, scenario.RejectionJustified} {
						r := runCheck(released310(t), invariant, all, owner)
						require.Equal(t, row.want, verdictOf(r), "%s beside %v: %s", invariant, fault, r.Message)
					}
				}
			})
		})
	}
}

// An exploration delivers the events of a step when the step has ended, and gives them all the same time.
func TestReleaseIsInFlightUntilTheEventsHaveCaughtUp(t *testing.T) {
	denial := events(asks("b"), hears("b", wlm.SharedFull))
	for second, want := range []check.Verdict{check.ExpectedFailure, check.Failed} {
		all := append(atSecond(0, gets("d1", "a")), atSecond(1, releases("d1", "a", responded), ends("a"))...)
		r := runCheck(released310(t), scenario.RejectionJustified, append(all, atSecond(1+second, denial)...), facts())
		require.Equal(t, want, r.Verdict, "%d s later: %s", second, r.Message)
	}
}
