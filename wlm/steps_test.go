package wlm_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/wlm"
)

// TestTheStepsOfTwoSearches lists the steps of a new group, an admitted search
// and a rejected one. The hook calls Permits, which would deadlock if a step were
// reported under the lock.
func TestTheStepsOfTwoSearches(t *testing.T) {
	for _, row := range []struct {
		acquire string
		want    []string
	}{
		{"exact", []string{
			line(probe.MapWriteBegin, "", 0, 0),
			line(probe.MapWriteEnd, "", 0, 0),
			line(probe.AcquireBegin, "one", 0, 1),
			line(probe.Acquired, "one", 1, 1),
			line(probe.AcquireBegin, "two", 0, 1),
			line(probe.Rejected, "two", 1, 1),
			line(probe.MapRead, "two", 1, 1),
			line(probe.Counted, "two", 1, 1),
		}},
		{"rollback", []string{
			line(probe.MapWriteBegin, "", 0, 0),
			line(probe.MapWriteEnd, "", 0, 0),
			line(probe.AcquireBegin, "one", 0, 1),
			line(probe.AcquireLook, "one", 0, 1),
			line(probe.Acquired, "one", 1, 1),
			line(probe.AcquireBegin, "two", 0, 1),
			line(probe.AcquireLook, "two", 0, 1),
			line(probe.AcquireRollback, "two", 1, 1),
			line(probe.Rejected, "two", 1, 1),
			line(probe.MapRead, "two", 1, 1),
			line(probe.Counted, "two", 1, 1),
		}},
	} {
		t.Run(row.acquire, func(t *testing.T) {
			var th *wlm.Throttle
			var got []string
			buckets := map[uint64]bool{}
			steps := probe.New("n1", probe.HookFunc(func(e probe.Event) {
				if th != nil {
					th.Permits()
				}
				require.Equal(t, "g", e.Group)
				if e.Bucket != 0 {
					buckets[e.Bucket] = true
				}
				got = append(got, line(e.Step, e.Search, e.Held, e.Limit))
			}))
			s := enabled(t, group("g", cluster.ByUsername, 1))
			var err error
			th, err = wlm.New(wlm.Config{Switches: with(t, "acquire", row.acquire), Probe: steps})
			require.NoError(t, err)
			require.NoError(t, th.ApplySettings(cluster.Empty(), s))
			require.NoError(t, th.ClusterChanged(cluster.Empty(), s))
			var p wlm.Permit
			require.NoError(t, th.Admit(user("alice"), s, "g", "one", nil, &p))
			require.Error(t, th.Admit(user("alice"), s, "g", "two", nil, new(wlm.Permit)))
			require.Equal(t, row.want, got, "%s", strings.Join(got, "\n"))
			require.Equal(t, map[uint64]bool{p.Bucket(): true}, buckets)
		})
	}
}

func line(step probe.Step, search string, held, limit int) string {
	return fmt.Sprintf("%s %q %d of %d", step, search, held, limit)
}

// TestTheHashOfABucketFollowsTheSeed: runs with the same seed report the same hash.
func TestTheHashOfABucketFollowsTheSeed(t *testing.T) {
	s := enabled(t, group("g", cluster.ByUsername, 1))
	hash := func(seed uint64) uint64 {
		th := throttle(t, wlm.Config{Seed: seed}, s)
		var p wlm.Permit
		require.NoError(t, th.Admit(user("alice"), s, "g", "", nil, &p))
		return p.Bucket()
	}
	require.Equal(t, hash(7), hash(7))
	require.NotEqual(t, hash(7), hash(8))

	th, err := wlm.New(wlm.Config{Seed: 7})
	require.NoError(t, err)
	var byUser, byRole wlm.Permit
	require.True(t, th.Acquire("g", cluster.ByUsername, "alice", 1, &byUser))
	require.True(t, th.Acquire("g", cluster.ByRole, "alice", 1, &byRole))
	require.NotEqual(t, byUser.Bucket(), byRole.Bucket())
}

func ExampleThrottle_Admit() {
	must := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	enable := &cluster.PutSettings{SettingsChange: cluster.SettingsChange{
		Persistent: map[string]*string{cluster.SettingMode: new("enabled")},
	}}
	create := &cluster.CreateGroup{Group: cluster.Group{
		ID: "analytics-id", Name: "analytics", ResiliencyMode: cluster.Enforced,
		ResourceLimits: map[string]float64{"cpu": 0.3},
		Throttling:     &cluster.Throttling{Attribute: cluster.ByUsername, NodeLimit: new(int64(1))},
	}}
	state := cluster.Empty()
	for _, command := range []cluster.Command{enable, create} {
		must(command.Validate()) // Apply also accepts an invalid group, which then has no limit.
		next, err := cluster.Apply(state, command)
		must(err)
		state = next
	}

	throttle, err := wlm.New(wlm.Config{})
	must(err)
	must(throttle.ApplySettings(cluster.Empty(), state))
	must(throttle.ClusterChanged(cluster.Empty(), state))

	alice := wlm.WithPrincipal(context.Background(), wlm.Principal{User: "alice"})
	var first, second wlm.Permit
	fmt.Println(throttle.Admit(alice, state, "analytics-id", "first", nil, &first), first.Held())
	fmt.Println(throttle.Admit(alice, state, "analytics-id", "second", nil, &second), second.Held())
	fmt.Println(first.Release(), first.Release())
	fmt.Println(throttle.Admit(alice, state, "analytics-id", "third", nil, &second), second.Held())
	// Output:
	// <nil> true
	// Node-level workload group throttle limit reached: 1 concurrent in-flight requests false
	// true false
	// <nil> true
}
