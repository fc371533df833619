package check_test

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/wlm"
)

func oneOf[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

// randomHistory returns events of all kinds. Their values are so few that most events concern the
// same search and bucket. It begins as a real run does, and ends with an event that sets the time.
func randomHistory(seed uint64) []history.Event {
	random := rand.New(rand.NewPCG(seed, 0))
	kinds := append(probe.Steps(),
		history.NodeStarted, history.NodeCrashed, history.NodeStopped, history.NamesakeReady, history.Panicked, history.ReplicaEvent, history.FaultBegin, history.FaultEnd,
		history.Configured, history.RequestSent, history.RequestAnswered, history.Message, history.MessageLost, history.WriteBegin, history.WriteEnd,
		history.LoadBegin, history.LoadEnd, history.TimePassed, history.Healed, history.Settled,
		history.NodeJoining, history.NodeJoined, history.NodeLeft, history.StateDelayed, history.MembersDelayed, history.OwnerUnconnected,
		history.NodeGivenUp)
	all := []history.Event{{Kind: history.ReplicaEvent, Node: "m1"}, {At: 1, Kind: history.NodeStarted, Node: "m1"}}
	for i := range 150 {
		all = append(all, history.Event{
			At: time.Duration(i+1) * time.Second, Kind: string(oneOf(random, kinds...)), Node: "m1", Incarnation: 1, Search: "one", Group: "g",
			Listener: "wlm", Version: oneOf[uint64](random, 1, 2), Bucket: oneOf[uint64](random, 0, 7, 7), Held: 1, Limit: 1,
			Detail: oneOf(random, "", "m1", "group", "username", wlm.SharedGranted, wlm.SharedGranted, wlm.SharedFull, rarepath.Diverged, history.PrincipalKey("bob", nil)),
			Fault:  history.Fault{Kind: oneOf(random, history.CountsFault, history.DiskFault)},
			Values: probe.Values{Enabled: true, Limited: oneOf(random, true, false), By: oneOf(random, "group", "username")},
		})
	}
	return append(all, history.Event{At: time.Hour, Kind: history.TimePassed})
}

// A check that reads a kind of event without listing it would silently miss it in a Set.
func TestChecksNeedOnlyTheEventsThatTheyList(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	require.LessOrEqual(t, len(check.All(wlm.Switches{})), 64, "a Set has one bit for each check")
	for seed := range uint64(300) {
		events := randomHistory(seed)
		givenAll, givenListed := check.All(wlm.Switches{}), check.All(wlm.Switches{})
		for i, c := range givenListed {
			kinds := check.Reads(c)
			require.NotContains(t, kinds, probe.Step(history.Message), "a Set drops these")
			require.NotContains(t, kinds, probe.DataNodeAnswer, "a Set drops these")
			for _, e := range events {
				givenAll[i].Observe(&e)
				if slices.Contains(kinds, probe.Step(e.Kind)) {
					c.Observe(&e)
				}
			}
			require.True(t, reflect.DeepEqual(givenAll[i], c), "%s reads an event that it does not list; seed %d", c.Name(), seed)
		}
	}
}
