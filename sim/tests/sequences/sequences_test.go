package sequences_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestWritesFollowTheFileOrGetANote(t *testing.T) {
	testenv.Slow(t)
	seeds := testenv.Iterations[uint64](100, 2000)
	if testing.Short() {
		seeds = 10
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := generate(seed)
			t.Log("\n" + s.text.String())
			o := observe(t, s, seed)
			require.Equal(t, check.Passed, o.result.Verdict, o.result.Summary)
			o.judge(t, s, false)
			o.judge(t, s, true)
			if g := o.states[len(o.states)-1].GroupNamed("web"); g != nil {
				require.Equal(t, g.ID, o.groupID, "searches carry a wrong group ID")
			}
		})
	}
}

// observation is what a run has shown.
type observation struct {
	result  *result.Result
	states  []*cluster.State // every version, oldest first
	groupID string           // the ID that a search of the group carries at the end
}

func observe(t *testing.T, s *sequence, seed uint64) (o observation) {
	f, err := scenario.Parse("sequence.yaml", []byte(s.text.String()))
	require.NoError(t, err)
	var mu sync.Mutex
	states := map[uint64]*cluster.State{}
	record := func(_, state *cluster.State) error {
		mu.Lock()
		defer mu.Unlock()
		states[state.Version()] = state
		return nil
	}
	plugin := func(context.Context, string) node.Plugin {
		return node.Plugin{Listeners: []applier.Listener{{Name: "observe", Change: record}}}
	}
	o.result, err = world.Drive(f, world.Options{Seed: &seed, Plugin: plugin}, func(c *world.Cluster) {
		time.Sleep(s.end)
		for _, step := range s.steps {
			_, err := c.Await(c.Context(), step.id)
			assert.NoError(t, err)
		}
		time.Sleep(2 * time.Second)
		o.groupID = c.Group("web")
	})
	require.NoError(t, err)
	for _, version := range slices.Sorted(maps.Keys(states)) {
		o.states = append(o.states, states[version])
	}
	return o
}

// judge compares the versions of the rule, or else of the group, with the model.
func (o observation) judge(t *testing.T, s *sequence, ofRule bool) {
	subject, read, declared := "group web", groupIn, s.hasGroup
	if ofRule {
		subject, read, declared = "rule r", ruleIn, s.hasRule
	}
	versions := []value{{}}
	for _, state := range o.states {
		versions = append(versions, read(state))
	}
	versions = slices.Compact(versions)
	if declared {
		versions = versions[1:]
	}
	operations := o.operations(t, s, ofRule)
	t.Logf("%s: %v", subject, versions)
	saysOvertaken := func(note result.Warning) bool { return strings.Contains(note.Message, subject+" may have") }
	noted := slices.ContainsFunc(o.result.Notes, saysOvertaken)

	// A request that copies from the state can land late, if its outcome was unknown.
	if !noted || !slices.ContainsFunc(operations, func(o operation) bool { return o.outcome == unknown }) {
		require.True(t, explainsInAnyOrder(operations, versions), "no order of the steps explains %s", subject)
	}
	if len(s.faults) == 0 {
		require.False(t, noted, "a healthy cluster has reordered the steps on %s", subject)
	}
	if !noted {
		require.True(t, explainsInOrder(operations, versions), "%s differs from the file without a note", subject)
	}
}

// operations returns the steps on the rule, or else on the group, that the cluster may have examined.
func (o observation) operations(t *testing.T, s *sequence, ofRule bool) (operations []operation) {
	for _, step := range s.steps {
		if step.ofRule != ofRule {
			continue
		}
		answer := o.result.Answers[step.id].(scenario.Answer)
		one := operation{step: step, returned: step.at + answer.Took}
		t.Logf("%s: %d at %v %s", step.id, answer.Status, one.returned, answer.Error.Reason)
		switch {
		case answer.Status == http.StatusOK:
			one.outcome = acknowledged
		case answer.Status == 0, answer.Error.Type == string(cluster.OutcomeUnknown):
			one.outcome = unknown
		case answer.Status == http.StatusServiceUnavailable:
			continue
		default:
			one.outcome = invalid
			isUndecidedLimit := func(o operation) bool { return o.outcome == unknown && o.keys.hasLimit() }
			needsLimit := !step.keys.hasLimit() && (step.keys.by != "" || step.keys.nodeLimit == none || step.keys.sharedLimit == none)
			one.awaitedLimit = needsLimit && slices.ContainsFunc(operations, isUndecidedLimit)
		}
		operations = append(operations, one)
	}
	return operations
}

func groupIn(state *cluster.State) value {
	g := state.GroupNamed("web")
	if g == nil {
		return value{}
	}
	v := value{copies: 1, mode: string(g.ResiliencyMode)}
	if g.Throttling != nil {
		v.by = string(g.Throttling.Dimension())
		v.nodeLimit, v.sharedLimit = g.Throttling.Limits()
	}
	return v
}

func ruleIn(state *cluster.State) (v value) {
	for _, r := range state.Rules() {
		if r.Description == "r" {
			v.copies++
			v.group = state.Group(r.WorkloadGroup).Name
			v.user, v.role, v.index = unmarked(r.Usernames), unmarked(r.Roles), unmarked(r.IndexPatterns)
		}
	}
	return v
}

// unmarked joins names without the prefix by which a simulation detects their leaks.
func unmarked(names []string) (joined string) {
	for _, name := range names {
		joined += name[strings.LastIndex(name, "-")+1:]
	}
	return joined
}
