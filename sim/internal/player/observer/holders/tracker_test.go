package holders

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// fixture is a tracker for one bucket on node c1. Every holder waits for the same thing.
type fixture struct {
	*Tracker
	wait     Wait
	searches int
}

func newFixture() *fixture {
	f := &fixture{wait: Wait{Kind: result.WaitWork}}
	f.Tracker = New(Config{
		HolderOf: func(request string) (string, bool) { return strings.Split(request, "-")[0], false },
		Charged:  func(p wlm.Principal, _ cluster.Attribute) string { return p.User },
		Cluster:  func() Cluster { return f },
	})
	return f
}

func (f *fixture) Waits([]string, func(string, func(string) Wait)) {}
func (f *fixture) Idle(_, _ string) Wait                           { return f.wait }
func (f *fixture) QueueOf(string) Wait                             { return f.wait }
func (f *fixture) NodeLimit(_, _ string, _ cluster.Attribute) int  { return 0 }
func (f *fixture) Threads(string, func(string, int))               {}
func (f *fixture) MaxDelay(string, Wait) (time.Duration, bool)     { return 0, false }
func (f *fixture) Outdated(_, _ string, _ []string) func() string  { return nil }
func (f *fixture) Obstacle(_, _ string) string                     { return "" }

func (f *fixture) step(step probe.Step, search string) {
	f.SawStep(&probe.Event{Step: step, Node: "c1", Group: "shop", Search: search, Bucket: 1, Limit: 1, Detail: "username"})
}

// throttle reports n throttled searches, each of another user, a millisecond apart.
func (f *fixture) throttle(n int) {
	for range n {
		time.Sleep(time.Millisecond)
		f.searches++
		id := "web-" + strconv.Itoa(f.searches)
		f.Begin(id, Attempt{Principal: &wlm.Principal{User: id}})
		f.step(probe.Rejected, id)
		f.End(id)
	}
}

func (f *fixture) explanation() result.FullBucket {
	periods := []result.Period{{}}
	f.Explain(periods, nil)
	return periods[0].FullBuckets[0]
}

func TestMany429sAreCountedExactlyAndInspectedRarely(t *testing.T) {
	testenv.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		f.step(probe.Acquired, "batch-1")
		f.throttle(30_000)
		f.wait = Wait{Kind: result.WaitQueue, Node: "d1"}
		f.throttle(70_000)
		f.step(probe.Released, "batch-1")

		b := f.explanation()
		require.Equal(t, 100_000, b.Throttled)
		require.Less(t, b.Inspected, 600)
		require.Equal(t, 100.0, b.Holders[0].Longest)
		require.InDelta(t, 0.7, b.Holders[0].Waits[0].Share, 1.0/exactUpTo)
		require.Regexp(t, `Load "batch" held the only permit per user, mostly for searches that were waiting in d1's search queue\.$`, b.Description)

		require.Empty(t, f.buckets)
		require.Empty(t, f.attempts)
		require.Len(t, f.tallies, 1)
		require.Len(t, f.tallies[tallyKey{group: "shop", by: cluster.ByUsername, nodeLimit: 1}].principals, maxPrincipals)
	})
}

func TestAFewOldPermitsDoNotMakeOrdinaryWorkLookSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		f.step(probe.Acquired, "batch-1")
		time.Sleep(time.Minute)
		f.wait = Wait{Kind: result.WaitSilent, Detail: "paused", Node: "d1"}
		f.throttle(1)
		f.step(probe.Released, "batch-1")
		f.step(probe.Acquired, "batch-2")
		f.wait = Wait{Kind: result.WaitWork}
		f.throttle(20)
		b := f.explanation()
		require.Regexp(t, `permit[a-z ]*, for searches that were running normally\.$`, b.Description)
		require.Equal(t, 0.02, b.Holders[0].Waits[0].Longest)
	})
}

func TestAPermitThatIsNeverReleasedOutlastsItsNamesake(t *testing.T) {
	f := newFixture()
	f.step(probe.Acquired, "batch-1")
	f.step(probe.Acquired, "batch-1")
	f.step(probe.Released, "batch-1")
	f.throttle(1)
	require.Equal(t, 1.0, f.explanation().Holders[0].Permits)
	f.NodeEnded("c1")
	require.Empty(t, f.buckets)
}

// askInVain reports an attempt whose request for a shared permit gets no response.
func (f *fixture) askInVain(id string) {
	f.Begin(id, Attempt{Principal: &wlm.Principal{}})
	f.step(probe.SharedAsk, id)
	f.SawStep(&probe.Event{Step: probe.SharedAnswered, Node: "c1", Search: id, Detail: wlm.SharedSilent})
}

func TestASearchThatIsCancelledWhileItAsksTheOwnerIsForgotten(t *testing.T) {
	f := newFixture()
	f.askInVain("web-1")
	f.End("web-1")
	require.Empty(t, f.requests)
	require.Empty(t, f.attempts)
}

func TestARunCanEndDuringAnInspection(t *testing.T) {
	f := newFixture()
	var during result.FullBucket
	f.config.Cluster = func() Cluster {
		during = f.explanation()
		return f
	}
	f.askInVain("web-1")
	f.step(probe.Rejected, "web-1")
	require.Equal(t, silent, during.OwnerState)
}

func TestRepeatedPausesBesideHangingSearchesTakeFewInspections(t *testing.T) {
	f := newFixture()
	views := 0
	f.config.Cluster = func() Cluster {
		views++
		return f
	}
	for i := range 1000 {
		f.Begin("web-"+strconv.Itoa(i), Attempt{Coordinator: "c1"})
	}
	for range 1000 {
		f.Resuming(Wait{Kind: result.WaitSilent, Detail: Paused, Node: "c1"}, time.Now())
	}
	require.Equal(t, creditPerAttempt, views)
}

func TestLargeBucketIsInspectedLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		for i := range 20 * exactUpTo / costPerPermit {
			f.step(probe.Acquired, "batch-"+strconv.Itoa(i))
		}
		f.throttle(100)
		require.Equal(t, 5, f.explanation().Inspected)
	})
}

// The holders are counted when the 429 is reported. By then, those that filled the bucket may have ended.
func TestOnlyTheThrottlesOwnCountSaysThatPermitsWereFree(t *testing.T) {
	for _, c := range []struct {
		name    string
		holders int // known to the tracker when the 429 is reported
		held    int // counted by the throttle when it decided
		want    string
	}{
		{"a full bucket with one holder left", 1, 2, `held all 2 permits, for searches that were running normally\.$`},
		{"a full bucket with no holder left", 0, 2, `reached its limit on c1\.$`},
		{"a bucket with room", 1, 1, `Yet some permits were free\.$`},
		{"an empty bucket", 0, 0, `Yet no permit was held at the moment of the 429\.$`},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture()
			for i := range c.holders {
				f.step(probe.Acquired, "batch-"+strconv.Itoa(i))
			}
			f.Begin("web-1", Attempt{Principal: &wlm.Principal{}})
			f.SawStep(&probe.Event{Step: probe.Rejected, Node: "c1", Group: "shop", Search: "web-1", Bucket: 1, Held: c.held, Limit: 2})
			require.Regexp(t, c.want, f.explanation().Description)
		})
	}
}
