package linear_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/check/internal/linear"
)

type verdict string

const (
	passed    verdict = "linearizable"
	failed    verdict = "not linearizable"
	undecided verdict = "undecided"
)

// newBudget returns the bounds that the invariant check has.
func newBudget() *linear.Budget {
	return &linear.Budget{Steps: check.MaxSearch, ListedOrderSteps: 2 * check.MaxOperations}
}

// verdictOf checks all groups with one budget, and returns the first verdict that is not a pass.
func verdictOf(ops []linear.Operation) verdict {
	budget := newBudget()
	for _, name := range linear.Names(ops) {
		switch ok, decided := linear.HistoryOf(name, ops).Linearizable(budget); {
		case !decided:
			return undecided
		case !ok:
			return failed
		}
	}
	return passed
}

// create returns a command that creates a group. The group's ID ends with id.
func create(name, id string) *cluster.CreateGroup {
	g := cluster.Group{ID: fmt.Sprintf("%022s", id), Name: name, ResiliencyMode: cluster.Enforced}
	g.ResourceLimits = map[string]float64{"cpu": 0.1}
	return &cluster.CreateGroup{Group: g}
}

// limit returns an update of a group's CPU limit, by which the tests tell its states apart.
func limit(name string, cpu float64) *cluster.UpdateGroup {
	return &cluster.UpdateGroup{Name: name, ResourceLimits: map[string]float64{"cpu": cpu}}
}

func remove(name string) *cluster.DeleteGroup { return &cluster.DeleteGroup{Name: name} }

// op returns a write that succeeded.
func op(call, back time.Duration, c cluster.Command) linear.Operation {
	return linear.Operation{Call: call, Return: back, Command: c}
}

var errGone = cluster.Errorf(cluster.OutcomeUnknown, "outcome unknown")

// unknown returns a write with an unknown outcome.
func unknown(call, back time.Duration, c cluster.Command) linear.Operation {
	return linear.Operation{Call: call, Return: back, Command: c, Err: errGone}
}

// list returns a read that shows the groups after some commands.
func list(t *testing.T, call, back time.Duration, made ...cluster.Command) linear.Operation {
	t.Helper()
	return linear.Operation{Call: call, Return: back, Groups: apply(t, made...).Groups()}
}

// apply returns the state after some commands, which must succeed.
func apply(t *testing.T, commands ...cluster.Command) *cluster.State {
	t.Helper()
	state := cluster.Empty()
	for _, c := range commands {
		var err error
		state, err = cluster.Apply(state, c)
		require.NoError(t, err)
	}
	return state
}
