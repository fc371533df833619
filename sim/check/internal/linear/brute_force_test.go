package linear_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check/internal/linear"
)

// bruteForce tries every order of the operations, with and without those whose outcome
// is unknown.
func bruteForce(s *cluster.State, left []linear.Operation) bool {
	over := true
	for i, o := range left {
		unknown := o.Err != nil && cluster.KindOf(o.Err) == cluster.OutcomeUnknown
		over = over && unknown
		if !first(o, left) {
			continue
		}
		if next, ok := try(s, o, unknown); ok && bruteForce(next, append(append([]linear.Operation(nil), left[:i]...), left[i+1:]...)) {
			return true
		}
	}
	return over
}

// first reports whether no other operation ended before o started.
func first(o linear.Operation, left []linear.Operation) bool {
	for _, other := range left {
		if cluster.KindOf(other.Err) != cluster.OutcomeUnknown && other.Return < o.Call {
			return false
		}
	}
	return true
}

func try(s *cluster.State, o linear.Operation, unknown bool) (*cluster.State, bool) {
	if o.Command == nil {
		return s, len(s.Groups()) == len(o.Groups) && (len(o.Groups) == 0 || reflect.DeepEqual(s.Groups()[0], o.Groups[0]))
	}
	next, err := cluster.Apply(s, o.Command)
	switch {
	case unknown && err != nil:
		return s, true
	case unknown:
		return next, true
	case o.Err != nil:
		return s, err != nil && err.Error() == o.Err.Error()
	}
	return next, err == nil
}

func TestLinearizableAgainstBruteForce(t *testing.T) {
	commands := []cluster.Command{create("late", "1"), create("late", "2"), limit("late", 0.2), limit("late", 0.3), remove("late")}
	_, exists := cluster.Apply(apply(t, commands[0]), commands[1])
	_, missing := cluster.Apply(cluster.Empty(), remove("late"))
	require.Error(t, exists)
	require.Error(t, missing)
	views := []*cluster.State{cluster.Empty(), apply(t, commands[0]), apply(t, commands[1]), apply(t, commands[0], commands[2]), apply(t, commands[0], commands[3])}
	held := 0
	rapid.Check(t, func(t *rapid.T) {
		var ops []linear.Operation
		for i := range rapid.IntRange(1, 6).Draw(t, "operations") {
			call := time.Duration(rapid.IntRange(0, 8).Draw(t, "call"))
			o := linear.Operation{Node: fmt.Sprint(i), Call: call, Return: call + time.Duration(rapid.IntRange(0, 6).Draw(t, "took"))}
			if rapid.Bool().Draw(t, "read") {
				o.Groups = rapid.SampledFrom(views).Draw(t, "view").Groups()
			} else {
				o.Command = rapid.SampledFrom(commands).Draw(t, "command")
				o.Err = drawAnswer(t, o.Command, exists, missing)
			}
			ops = append(ops, o)
		}
		want := failed
		if bruteForce(cluster.Empty(), ops) {
			want = passed
			held++
		}
		require.Equal(t, want, verdictOf(ops))
	})
	require.NotZero(t, held, "no history was linearizable: the comparison shows little")
}

func drawAnswer(t *rapid.T, c cluster.Command, exists, missing error) error {
	no := missing
	if _, creates := c.(*cluster.CreateGroup); creates {
		no = exists
	}
	err := rapid.SampledFrom([]error{nil, nil, no, errGone}).Draw(t, "answer")
	if refused, ok := errors.AsType[*cluster.Error](err); ok {
		return refused
	}
	return nil
}
