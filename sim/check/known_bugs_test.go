package check_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Outside of the window, or without the switch, the same failure is not expected.
func TestAKnownBugIsAnExpectedFailureOnlyInItsWindow(t *testing.T) {
	begins := func(search string) []history.Event {
		return []history.Event{at(probe.CoordinatorRead, search, fill(0, 1)), at(probe.AcquireBegin, search, bucket(7))}
	}
	mapRead := func(search string) history.Event { return at(probe.MapRead, search, bucket(7)) }
	registered := []history.Event{at(probe.MapWriteBegin, ""), at(probe.MapWriteEnd, "")}
	notify := func(who string) history.Event { return at(probe.ApplierNotify, "", listener(who)) }
	fault := func(kind, node string) history.Event {
		return history.Event{Kind: kind, Fault: history.CountsFault.On(node)}
	}
	onDefault, uncounted := counted("a", cluster.DefaultGroupID), counted("a", "")
	ran := at(probe.FannedOut, "a")
	shared := func(one, other string) []history.Event {
		return events(look("s", one, nil, "username", 1), look("t", other, nil, "username", 1))
	}
	sharedByRoles := func(one, other string) []history.Event {
		return events(look("s", "ann", []string{one}, "role", 1), look("t", "bob", []string{other}, "role", 1))
	}
	unthrottled := func(user string) []history.Event {
		return events(modeComes(cluster.Enabled), reads("a", user, nil, "username"), runs("a"))
	}

	plain := wlm.Switches{Counters: wlm.CountersPlain, CountFailure: wlm.FailureSwallowsRejection}
	swallows := wlm.Switches{CountFailure: wlm.FailureSwallowsRejection}
	byDefault := wlm.Switches{MissingCounters: wlm.MissingDefaultGroup}
	comma, separator := wlm.Switches{PrincipalJoin: wlm.JoinComma}, wlm.Switches{PrincipalJoin: wlm.JoinUnitSeparator}
	sharing := wlm.Switches{DimensionKey: cluster.KeyBy}
	limitSeen := at(probe.ApplierNotified, "", detail(string(cluster.Enabled)+probe.Limited))
	shown := map[check.KnownBug]bool{}
	// These windows need a witness, so they have tests of their own.
	for _, b := range check.KnownBugs(wlm.Switches{MultiSearchTag: wlm.TagInherited, ResourceCancellation: wlm.CancellationMiscounted}) {
		shown[b] = true
	}

	for _, row := range []struct {
		invariant scenario.Invariant
		window    check.Window
		switches  wlm.Switches
		inside    [][]history.Event
		outside   [][]history.Event
	}{
		{scenario.RejectionJustified, check.OthersTry, wlm.Switches{Acquire: wlm.AcquireRollback},
			[][]history.Event{events(begins("a"), begins("b"), rejected("b"), rejected("a"))},
			[][]history.Event{events(begins("a"), rejected("a")), events(begins("b"), rejected("b"), begins("a"), rejected("a"))}},
		{scenario.RejectionAttribution, check.CountersMissing, byDefault,
			[][]history.Event{
				events(rejected("a"), mapRead("a"), onDefault),
				events(rejected("a"), mapRead("a"), registered, onDefault),
				events(registered, rejected("a"), mapRead("a"), registered[:1], onDefault),
			},
			[][]history.Event{events(registered, rejected("a"), mapRead("a"), onDefault), events(rejected("a"), mapRead("a"), counted("a", "other"))}},
		{scenario.RejectionKept, check.MapChanges, plain,
			[][]history.Event{
				events(notify("wlm"), rejected("a"), mapRead("a"), uncounted, ran),
				events(rejected("a"), mapRead("a"), notify("wlm"), at(probe.ApplierNotified, ""), uncounted, ran),
			},
			[][]history.Event{
				events(rejected("a"), mapRead("a"), uncounted, ran),
				events(notify("wlm"), notify("rules"), rejected("a"), mapRead("a"), uncounted, ran),
				events(notify("wlm"), rejected("a"), mapRead("a"), counted("a", "g"), ran),
			}},
		{scenario.RejectionKept, check.CountsFail, swallows,
			[][]history.Event{
				events(fault(history.FaultBegin, "m1"), rejected("a"), mapRead("a"), uncounted, ran),
				events(fault(history.FaultBegin, ""), rejected("a"), mapRead("a"), uncounted, ran),
			},
			[][]history.Event{
				events(fault(history.FaultBegin, "m2"), rejected("a"), mapRead("a"), uncounted, ran),
				events(fault(history.FaultBegin, "m1"), fault(history.FaultEnd, "m1"), rejected("a"), mapRead("a"), uncounted, ran),
				events(notify("wlm"), rejected("a"), mapRead("a"), uncounted, ran), // a safe map does not fail
			}},
		{scenario.BucketsDistinct, check.CommaInName, comma, [][]history.Event{shared("bob", "bob,x"), shared("bob,x", "bob")}, [][]history.Event{shared("bob", "eve"), shared("bob", "bob\x1fx")}},
		{scenario.BucketsDistinct, check.SeparatorInName, separator, [][]history.Event{shared("bob", "bob\x1fx")}, [][]history.Event{shared("bob", "eve"), shared("bob", "bob,x")}},
		{scenario.BucketsDistinct, check.BlankAtEndOfName, comma, [][]history.Event{shared("bob", "bob ")}, [][]history.Event{shared("bob", " bob")}},
		{scenario.BucketsDistinct, check.BlankAtEndOfName, separator, [][]history.Event{shared("bob", "bob ")}, [][]history.Event{shared("bob", "b ob")}},
		{scenario.BucketsDistinct, check.BlankBeforeUser, separator, [][]history.Event{shared("bob", " bob")}, [][]history.Event{sharedByRoles("ops", " ops")}},
		{scenario.BucketsDistinct, check.CommaInRole, separator, [][]history.Event{sharedByRoles("ops", "ops,x")}, [][]history.Event{sharedByRoles("ops", "dev"), shared("bob", "bob,x")}},
		{scenario.PermitsRequired, check.CommaInRole, separator,
			[][]history.Event{events(modeComes(cluster.Enabled), reads("a", "bob", []string{","}, "role"), runs("a"))},
			[][]history.Event{events(modeComes(cluster.Enabled), reads("a", "bob", []string{","}, "username"), runs("a"))}},
		{scenario.PermitsRequired, check.CommaInName, comma, [][]history.Event{unthrottled(",bob")}, [][]history.Event{unthrottled("bob")}},
		{scenario.PermitsRequired, check.SeparatorInName, separator, [][]history.Event{unthrottled("\x1fbob")}, [][]history.Event{unthrottled(",bob")}},
		{scenario.PermitsRequired, check.BlankAtEndOfName, separator, [][]history.Event{unthrottled(" ")}, [][]history.Event{unthrottled("bob")}},
		{scenario.PermitsRequired, check.NoLimitYet, wlm.Switches{Gate: wlm.GateListener}, [][]history.Event{unthrottled("bob")}, [][]history.Event{events(limitSeen, unthrottled("bob"))}},
		{scenario.PermitsBounded, check.TwoOwners, sharing, [][]history.Event{events(gets("d1", "a"), cut, gets("d2", "b"))}, [][]history.Event{events(gets("d1", "a"), gets("d1", "b"))}},
		{scenario.PermitsBounded, check.CutOff, sharing,
			[][]history.Event{
				events(gets("d1", "a"), cut, returns("d1", "a"), gets("d1", "b")),
				events(asks("a"), grants("d1", "a", 1), cut, returns("d1", "a"), hears("a", wlm.SharedGranted), gets("d1", "b")),
			},
			[][]history.Event{events(gets("d1", "a"), returns("d1", "a"), gets("d1", "b"))}},
		{scenario.RejectionJustified, check.OwnerUnsure, sharing,
			[][]history.Event{events(cut, asks("b"), hears("b", wlm.SharedSilent), at(probe.Rejected, "b")), events(cut, asks("b"), hears("b", wlm.SharedNotOwner))},
			[][]history.Event{events(asks("b"), hears("b", wlm.SharedSilent), at(probe.Rejected, "b")), events(asks("b"), hears("b", wlm.SharedNotOwner))}},
		{scenario.RejectionJustified, check.ReleaseOnItsWay, sharing,
			[][]history.Event{events(gets("d1", "a"), releases("d1", "a", inFlight), ends("a"), asks("b"), hears("b", wlm.SharedFull))},
			[][]history.Event{events(asks("b"), hears("b", wlm.SharedFull)), events(gets("d1", "a"), ends("a"), returns("d1", "a"), asks("b"), hears("b", wlm.SharedFull))}},
	} {
		t.Run(string(row.invariant)+" "+string(row.window), func(t *testing.T) {
			var bug check.KnownBug
			for _, b := range check.KnownBugs(row.switches) {
				if b.Invariant == row.invariant && b.Window == row.window {
					bug = b
				}
			}
			require.NotEmpty(t, bug.Why)
			shown[bug] = true

			for _, all := range row.inside {
				r := runCheck(row.switches, row.invariant, all, facts())
				require.Equal(t, check.ExpectedFailure, r.Verdict, r.Message)
				require.Contains(t, r.Message, "; known bug: "+check.DescribeBug(bug.Why))
				require.Equal(t, check.Failed, runCheck(wlm.Switches{}, row.invariant, all, facts()).Verdict, "without the switch")
			}
			for _, all := range row.outside {
				r := runCheck(row.switches, row.invariant, all, facts())
				require.Equal(t, check.Failed, r.Verdict, r.Message)
			}
		})
	}

	for _, profile := range wlm.ProfileNames() {
		s, err := wlm.SwitchesOf(profile)
		require.NoError(t, err)
		for _, b := range check.KnownBugs(s) {
			fromFacts := b.Window == check.AnyTime || b.Window == check.KeysOfBuckets || b.Window == check.MessagesLost // no events show these
			ofRules := slices.Contains(windowsOfRules, b.Window)
			require.True(t, shown[b] || fromFacts || ofRules, "%s: %v", profile, b)
		}
	}
}

func TestAKnownBugDoesNotHideAnotherFailure(t *testing.T) {
	s := wlm.Switches{PrincipalJoin: wlm.JoinComma}
	known, bad := events(look("s", "bob", nil, "username", 1), look("t", "bob,x", nil, "username", 1)), look("u", "eve", nil, "username", 1)
	r := runCheck(s, scenario.BucketsDistinct, events(known, bad), &check.Facts{})
	require.Equal(t, check.Failed, r.Verdict)
	require.NotContains(t, r.Message, "more")
}

func TestEachKnownBugHasItsOwnExampleAndCount(t *testing.T) {
	s := wlm.Switches{PrincipalJoin: wlm.JoinComma}
	all := events(
		look("plain", "bob", nil, "username", 1), look("comma1", "bob,x", nil, "username", 1),
		look("plain2", "eve", nil, "username", 2), look("blank", "eve ", nil, "username", 2),
		look("comma2", "bob,y", nil, "username", 1),
	)
	r := runCheck(s, scenario.BucketsDistinct, all, &check.Facts{})
	require.Equal(t, check.ExpectedFailure, r.Verdict)
	require.Regexp(t, `^.*comma1.*; the run had 1 more such violation; known bug: the node splits a name at a comma\n`+
		`[^;]*blank[^;]*; known bug: the node trims the blanks around a name$`, r.Message)
}

func TestTheReviewedProfileHasNoKnownBugs(t *testing.T) {
	s, err := wlm.SwitchesOf(wlm.ProfileReviewed)
	require.NoError(t, err)
	require.Empty(t, check.KnownBugs(s))
}

func TestDescribeBugAddsTheEffectOfTheViolatedInvariant(t *testing.T) {
	const commas = "names are joined and split on commas"
	const newOwner = "the new owner of a shared bucket does not know about the previous owner's permits"
	for _, row := range []struct{ why, invariant, want string }{
		{commas, "buckets_distinct", "a search counts against the limit of another user or role, because the node splits a name at a comma"},
		{commas, "permits_required", "a search runs without a permit, because the node splits a name at a comma"},
		{newOwner, "permits_bounded", "the new owner of a shared limit does not know about the permits that the previous owner granted, so the limit is exceeded"},
		{"an earlier wording", "permits_bounded", "an earlier wording"},
	} {
		require.Equal(t, row.want, check.DescribeBug(row.why, row.invariant))
	}
}
