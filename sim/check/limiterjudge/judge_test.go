package limiterjudge_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	groupID = "g000000000000000000001"
	second  = time.Second
)

// The naive judge counts the holders at each nanosecond.
func TestStrictJudgeAgreesWithANaiveOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		span := func() (from, to time.Duration) {
			from = time.Duration(rapid.IntRange(0, 30).Draw(t, "from"))
			return from, from + time.Duration(rapid.IntRange(0, 20).Draw(t, "length"))
		}
		limit := rapid.IntRange(1, 3).Draw(t, "limit")
		var j limiterjudge.Judge
		var held [60]int
		for range rapid.IntRange(0, 8).Draw(t, "holders") {
			granted, released := span()
			j.Add(limiterjudge.Call{Limit: limit, Began: granted, Returned: granted, Granted: true})
			j.Release(0, released)
			for at := granted; at <= released; at++ {
				held[at]++
			}
		}
		denied := limiterjudge.Call{Limit: limit}
		denied.Began, denied.Returned = span()
		j.Add(denied)

		var longest time.Duration
		for at, lastFull := denied.Began, denied.Began; at < denied.Returned; at++ {
			if held[at] >= limit {
				lastFull = at
			} else {
				longest = max(longest, at+1-lastFull)
			}
		}
		require.Equal(t, longest, j.NeedlessWait(denied))
		room, needless := j.NeedlessDenial(denied)
		require.Equal(t, held[denied.Returned] < limit, needless)
		require.True(t, !needless || room.Held == held[denied.Returned])
	})
}

// withLimits returns a judge that has been told of one limit after the other, ten seconds apart, and their versions.
func withLimits(t *testing.T, limits ...int64) (j *limiterjudge.Judge, versions []uint64) {
	state := cluster.Empty()
	apply := func(c cluster.Command) {
		var err error
		state, err = cluster.Apply(state, c)
		require.NoError(t, err)
	}
	apply(&cluster.PutNode{Node: cluster.Node{Name: "m1", ID: "m1", Roles: []cluster.Role{cluster.Data}}})
	apply(&cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMode: new("enabled")}})
	apply(&cluster.CreateGroup{Form: cluster.KeyBy, Group: cluster.Group{
		ID: groupID, Name: "g", ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
	}})
	j = &limiterjudge.Judge{}
	for i, limit := range limits {
		apply(&cluster.UpdateGroup{Name: "g", Form: cluster.KeyBy, Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give(limit)}})
		at := time.Duration(i) * 10 * second
		j.Publish(state, at)
		j.Notify(state.Version(), at)
		versions = append(versions, state.Version())
	}
	return j, versions
}

func TestRaisedLimitAppliesOnlyWhileItIsInForce(t *testing.T) {
	for _, row := range []struct {
		returned time.Duration
		lenient  bool
		want     int
	}{{20 * second, false, 3}, {20*second + 1, false, 1}, {21 * second, true, 3}, {21*second + 1, true, 1}} {
		j, versions := withLimits(t, 1, 3, 1)
		j.Lenient = row.lenient
		call := limiterjudge.Call{Group: groupID, Limit: 1, Read: versions[0], Returned: row.returned}
		assert.Equal(t, row.want, j.HighestLimit(call, versions[2]), "%+v", row)
		assert.Equal(t, 1, j.HighestLimit(call, versions[0]), "the raise was not yet published")
	}
}

func TestGrantsUnderTwoLimitsAreValidOnlyIfTheyOverlap(t *testing.T) {
	high := limiterjudge.Grant{Requested: 1, Acquired: 3, Asked: 2, Limit: 2}
	for requested, want := range map[uint64]bool{2: false, 4: true} {
		low := limiterjudge.Grant{Requested: requested, Acquired: 5, Asked: 1, Limit: 1}
		_, _, overfull := new(limiterjudge.Judge).Overfull(low, slices.Values([]limiterjudge.Grant{high, low}))
		assert.Equal(t, want, overfull, "requested at %d", requested)
	}
}

// One search holds a permit from 0 to 12 s. The limit is raised from 1 to 2 at 10 s, and a search is then denied.
func TestWhatExcusesADenial(t *testing.T) {
	for _, row := range []struct {
		name     string
		at       time.Duration
		lenient  bool
		orphans  int
		needless bool
	}{
		{"nothing", 10*second + second/2, false, 0, true},
		{"a limit that was just raised", 10*second + second/2, true, 0, false},
		{"not an older raise", 11*second + second/2, true, 0, true},
		{"the permit of a killed process", 11 * second, false, 1, false},
		{"not that permit alone", 13 * second, false, 1, true},
	} {
		j, versions := withLimits(t, 1, 2)
		j.Lenient, j.Orphans = row.lenient, map[string]int{groupID: row.orphans}
		j.Add(limiterjudge.Call{Group: groupID, Limit: 1, Read: versions[0], Granted: true})
		j.Release(0, 12*second)
		denied := limiterjudge.Call{Group: groupID, Limit: 2, Read: versions[1], Began: row.at, Returned: row.at}
		j.Add(denied)
		_, needless := j.NeedlessDenial(denied)
		assert.Equal(t, row.needless, needless, row.name)
	}
}

func TestRoundTripOfASlowLimiterIsNoWait(t *testing.T) {
	j := limiterjudge.Judge{Slow: true}
	call := limiterjudge.Call{Limit: 4, Returned: 3 * second, Granted: true}
	j.Add(call)
	assert.Zero(t, j.NeedlessWait(call))
}

// window admits as many searches as its size, which grows by one for each size searches, up to most.
type window struct {
	size, most float64
	held       int
}

func (w *window) Acquire(context.Context, wlm.Bucket, int) (func(), bool) {
	if w.held >= int(w.size) {
		return nil, false
	}
	w.held++
	return func() { w.held, w.size = w.held-1, min(w.most, w.size+1/w.size) }, true
}

func TestReachGoesOnWhileALimiterRecovers(t *testing.T) {
	for _, row := range []struct{ limit, most int }{{1, 0}, {4, 3}, {4, 4}, {800, 800}} {
		t.Run(fmt.Sprint(row), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &window{size: min(1, float64(row.most)), most: float64(row.most)}
				requests := make([]limiterjudge.Request, row.limit)
				assert.Equal(t, row.most, limiterjudge.Reach(w, requests, func() bool { return false }))
				assert.Zero(t, w.held)
			})
		})
	}
}
