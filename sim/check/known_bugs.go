package check

import (
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Window is a situation in which a known bug shows. The checks derive it from the
// events. A window may excuse only what OpenSearch does; [sharedWindows] bounds those of shared
// limits.
type Window string

// The windows.
const (
	AnyTime          Window = "at any time"
	CountersMissing  Window = "while the search's group has no counters"
	MapChanges       Window = "while the map of counters changes"
	CountsFail       Window = "while a fault makes counts fail"
	OthersTry        Window = "while others that are refused look for a permit of the same bucket"
	CommaInName      Window = "for names with a comma"
	SeparatorInName  Window = "for names with a U+001F"
	BlankAtEndOfName Window = "for names that end in a blank"
	NoLimitYet       Window = "until the listeners have run for the first group with a limit"
	MessagesLost     Window = "after a fault that can swallow messages"
	OwnerUnsure      Window = "while an owner does not answer in time, or the nodes disagree about it"
	ReleaseOnItsWay  Window = "while the owner of a bucket does not know of a release"
	KeysOfBuckets    Window = "in keys of shared buckets"
	TwoOwners        Window = "while a bucket has permits of two owners"
	CutOff           Window = "while searches run on a node that was taken for gone"
)

// windowsOfNames returns the windows that apply to principals, by the marks in their
// [history.PrincipalKey].
func windowsOfNames(keys ...string) (open []Window) {
	for _, key := range keys {
		for _, w := range []struct {
			mark   string
			window Window
		}{{history.MarkComma, CommaInName}, {history.MarkSeparator, SeparatorInName}, {history.MarkBlank, BlankAtEndOfName}} {
			if strings.Contains(key, w.mark) {
				open = append(open, w.window)
			}
		}
	}
	return open
}

// KnownBug is a bug of OpenSearch that violates an invariant in a certain window. There
// the failure is an [ExpectedFailure].
type KnownBug struct {
	Invariant scenario.Invariant
	Window    Window
	Why       string
}

// KnownBugs returns the known bugs of a throttle with some switches. This is the only
// list of them.
func KnownBugs(s wlm.Switches) []KnownBug {
	swallows := s.CountFailure == wlm.FailureSwallowsRejection
	comma, separator := s.PrincipalJoin == wlm.JoinComma, s.PrincipalJoin == wlm.JoinUnitSeparator
	shared := s.DimensionKey == cluster.KeyBy || s.DimensionKey == cluster.KeyByOrAttribute // only these forms have a shared_limit
	var known []KnownBug
	for _, b := range []struct {
		there bool
		KnownBug
	}{
		{s.Acquire == wlm.AcquireRollback, KnownBug{scenario.RejectionJustified, OthersTry, "an increment counts until it is rolled back"}},
		{s.MissingCounters == wlm.MissingDefaultGroup, KnownBug{scenario.RejectionAttribution, CountersMissing, "a refusal without counters is charged to the default group"}},
		{swallows && s.Counters == wlm.CountersPlain, KnownBug{scenario.RejectionKept, MapChanges, "a plain map that is read while it is written fails the count, and with it the refusal"}},
		{swallows, KnownBug{scenario.RejectionKept, CountsFail, "a count that fails takes the refusal's place"}},
		{s.PrincipalCarrier == wlm.CarrierHeader, KnownBug{scenario.PrincipalStays, AnyTime, "the principal is a header of every message to a data node"}},
		{s.Gate == wlm.GateListener, KnownBug{scenario.PermitsRequired, NoLimitYet, "searches skip the throttle until its listener has seen a limit"}},
		{shared, KnownBug{scenario.PermitsReturn, MessagesLost, "a shared permit is given back by one message; if that is lost, the owner asks after five minutes"}},
		{shared, KnownBug{scenario.RejectionJustified, OwnerUnsure, "a search is refused if the owner of its shared bucket does not answer within 200 ms, or is no longer the owner"}},
		{shared, KnownBug{scenario.RejectionJustified, ReleaseOnItsWay, "a shared permit counts until its release has reached the owner, or its node is removed from the cluster state"}},
		{shared, KnownBug{scenario.PermitsBounded, TwoOwners, "the new owner of a shared bucket does not know the permits of the old one"}},
		{shared, KnownBug{scenario.PermitsBounded, CutOff, "the owner of a shared bucket takes back the permits of a node that is gone, although its searches may still run"}},
		{shared, KnownBug{scenario.PrincipalStays, KeysOfBuckets, "the key of a shared bucket has the name, and is sent to the owner"}},
		{comma, KnownBug{scenario.BucketsDistinct, CommaInName, "names are joined with a comma and split there"}},
		{comma, KnownBug{scenario.PermitsRequired, CommaInName, "names are joined with a comma and split there"}},
		{separator, KnownBug{scenario.BucketsDistinct, SeparatorInName, "names are joined with U+001F and split there"}},
		{separator, KnownBug{scenario.PermitsRequired, SeparatorInName, "names are joined with U+001F and split there"}},
		{comma || separator, KnownBug{scenario.BucketsDistinct, BlankAtEndOfName, "names are trimmed when they are split"}},
		{comma || separator, KnownBug{scenario.PermitsRequired, BlankAtEndOfName, "names are trimmed when they are split"}},
	} {
		if b.there {
			known = append(known, b.KnownBug)
		}
	}
	return known
}
