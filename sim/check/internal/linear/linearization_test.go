package linear_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check/internal/linear"
)

func TestLinearizableDecidesManyConcurrentOperations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}

	const count = 750 // This is ten times the longest queue of the recordings.
	created := create("g", "1")
	update := func(number time.Duration) cluster.Command {
		c := limit("g", 0.2)
		c.UpdatedAt = int64(number)
		return c
	}
	read := func(at, updateSeen time.Duration) linear.Operation {
		return list(t, at, at+1, created, update(updateSeen))
	}

	queue := func(reads ...linear.Operation) []linear.Operation {
		ops := append(reads, op(0, 0, created))
		for i := time.Duration(1); i <= count; i++ {
			ops = append(ops, op(i, 2000+i, update(i)))
		}
		return ops
	}

	// No read's interval contains that of another, and every second one misses the write.
	readers := func(more ...linear.Operation) []linear.Operation {
		ops := append(more, op(0, 2000, created))
		for i := time.Duration(1); i <= count; i += 2 {
			ops = append(ops, list(t, i, 1000+i, created), list(t, i+1, 1001+i))
		}
		return ops
	}

	for _, row := range []struct {
		name string
		ops  []linear.Operation
		want verdict
	}{
		{"reads overtake the queue", queue(read(1000, 2), read(1010, 40)), passed},
		{"the queue is reordered", queue(read(1000, 40), read(1010, 2), read(3000, 3)), passed},
		{"a read beside the queue misses the group", queue(list(t, 1000, 1001)), failed},
		{"a read misses a write after the queue", queue(op(3000, 3001, update(900)), read(3010, count)), failed},
		{"a read overlaps a write after the queue", queue(op(3000, 3010, update(900)), read(3010, count)), passed},
		{"a read goes back into the queue", queue(read(3000, count), read(3010, 40)), failed},
		{"a read misses a group that is deleted later", queue(list(t, 3000, 3001), op(4000, 4001, remove("g"))), failed},
		{"reads overlap one write", readers(), passed},
		{"one of those reads is stale", readers(list(t, 1500, 1501)), failed},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Equal(t, row.want, verdictOf(row.ops))
		})
	}
}

// readStorm describes a history in which thousands of reads overlap each other and a few concurrent updates.
type readStorm struct {
	groups, updates int
	unknown         bool // The updates have unknown outcomes, and every third one never takes effect.
	sameTimestamp   bool // The updates cannot be told apart by updated_at.
}

// history returns linearizable operations, and the groups that a read sees before and after the updates.
// The updates take effect in random order, and each read sees the state at a random time of its interval.
// The reads take equally long, so none is implied by a shorter one.
func (s readStorm) history(t *testing.T, r *rand.Rand) (ops []linear.Operation, before, after []*cluster.Group) {
	const reads, readTime = 4000, 3000
	state := cluster.Empty()
	commit := func(c cluster.Command) {
		next, err := cluster.Apply(state, c)
		require.NoError(t, err)
		state = next
	}

	for g := range s.groups {
		created := create(fmt.Sprint("g", g), "")
		created.Group.ID, created.Group.ResourceLimits["cpu"] = fmt.Sprintf("%022d", g), 0.001
		ops = append(ops, op(0, 0, created))
		commit(created)
	}

	views := [][]*cluster.Group{state.Groups()}
	for _, i := range r.Perm(s.updates) {
		for g := range s.groups {
			update := limit(fmt.Sprint("g", g), 0.001*float64(i+2))
			if !s.sameTimestamp {
				update.UpdatedAt = int64(i + 1)
			}
			o := op(time.Duration(i+1), stormEnd, update)
			if s.unknown {
				o.Err = errGone
			}
			ops = append(ops, o)
			if !s.unknown || i%3 != 2 {
				commit(update)
			}
		}
		views = append(views, state.Groups())
	}

	for call := 1; call <= reads; call++ {
		seen := views[(call+r.IntN(readTime))*len(views)/(reads+readTime)]
		ops = append(ops, linear.Operation{Call: time.Duration(call), Return: time.Duration(call + readTime), Groups: seen})
	}

	r.Shuffle(len(ops), func(i, j int) { ops[i], ops[j] = ops[j], ops[i] })
	return ops, views[0], state.Groups()
}

// stormEnd is later than every read of a [readStorm].
const stormEnd = 10_000

func TestConcurrentReadsDoNotExhaustTheSearch(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, storm := range []readStorm{
		{groups: 1, updates: 1},
		{groups: 1, updates: 1, unknown: true},
		{groups: 1, updates: 20},
		{groups: 1, updates: 20, unknown: true},
		{groups: 1, updates: 20, sameTimestamp: true},
		{groups: 1, updates: 20, sameTimestamp: true, unknown: true},
		{groups: 30, updates: 1},
	} {
		t.Run(fmt.Sprintf("%+v", storm), func(t *testing.T) {
			ops, before, after := storm.history(t, rand.New(rand.NewPCG(1, 0)))
			assert.Equal(t, passed, verdictOf(ops))

			// No update restores the first state, so no read may see it after another has seen the last.
			ops = append(ops,
				linear.Operation{Call: stormEnd - 4, Return: stormEnd - 3, Groups: after},
				linear.Operation{Call: stormEnd - 2, Return: stormEnd - 1, Groups: before, Node: "stale"})
			assert.Equal(t, failed, verdictOf(ops))
			culprit := linear.HistoryOf("g0", ops).Culprit(newBudget())
			require.NotNil(t, culprit)
			assert.Equal(t, "stale", culprit.Node)
		})
	}
}

// nearlyLinearizable executes random operations in sequence, and gives them overlapping intervals. Some
// operations see an outdated state, which another order may or may not explain.
func nearlyLinearizable(r *rand.Rand, length int) (ops []linear.Operation) {
	states := []*cluster.State{cluster.Empty()}
	for i := range length {
		state := states[len(states)-1]
		if r.IntN(length) < 2 {
			state = states[r.IntN(len(states))]
		}

		created, updated := create("g", "1"), limit("g", 0.1*float64(1+r.IntN(2)))
		if r.IntN(3) == 0 { // The result of this update depends on the earlier ones.
			updated.ResourceLimits = map[string]float64{"memory": updated.ResourceLimits["cpu"]}
		}
		created.Group.UpdatedAt, updated.UpdatedAt = r.Int64N(4), r.Int64N(4)
		commands := []cluster.Command{created, created, updated, updated, remove("g"), nil, nil, nil}

		at := 10 + 2*i
		o := op(time.Duration(at-r.IntN(5)), time.Duration(at+r.IntN(5)), commands[r.IntN(len(commands))])
		if o.Command == nil {
			o.Groups = state.Groups()
		} else {
			next, err := cluster.Apply(state, o.Command)
			if err == nil {
				states = append(states, next)
			}
			o.Err = err
			if r.IntN(5) == 0 {
				o.Err = errGone
			}
		}
		ops = append(ops, o)
	}
	return ops
}

// porcupineAccepts checks a history with a general search, which knows nothing of reads and revisions.
func porcupineAccepts(initial *cluster.State, ops []linear.Operation) bool {
	var history []porcupine.Operation
	for _, o := range ops {
		end := int64(o.Return)
		if o.Err == errGone {
			end = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: o, Call: int64(o.Call), Return: end})
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return initial },
		Step: func(state, input, _ any) (bool, any) {
			o := input.(linear.Operation)
			next, ok := try(state.(*cluster.State), o, o.Err == errGone)
			return ok, next
		},
		Equal: func(a, b any) bool {
			return reflect.DeepEqual(a.(*cluster.State).Groups(), b.(*cluster.State).Groups())
		},
	}, history)
}

func TestLinearizableAgreesWithOtherSearches(t *testing.T) {
	for _, row := range []struct {
		name          string
		accepts       func(*cluster.State, []linear.Operation) bool
		length, seeds int
	}{
		{"brute force", bruteForce, 7, 1000},
		{"porcupine", porcupineAccepts, 24, 100},
	} {
		t.Run(row.name, func(t *testing.T) {
			seeds := row.seeds
			if testenv.Soak() {
				seeds *= 100
			}

			valid := 0
			for seed := range seeds {
				ops := nearlyLinearizable(rand.New(rand.NewPCG(uint64(seed), 0)), row.length)
				want := row.accepts(cluster.Empty(), ops)
				got := verdictOf(ops)
				require.NotEqual(t, undecided, got, "seed %d", seed)
				require.Equal(t, want, got == passed, "seed %d", seed)
				if want {
					valid++
				}
			}

			t.Logf("%d of %d histories are linearizable", valid, seeds)
			require.Greater(t, min(valid, seeds-valid), seeds/20, "one verdict is too rare to show much")
		})
	}
}

// A leader that is lost leaves the outcome of every waiting write unknown.
func TestLinearizableDecidesManyUnknownOutcomes(t *testing.T) {
	const count = 200
	first, second := create("g", "1"), create("g", "2")
	second.Group.UpdatedAt = 500
	update := func(number time.Duration) cluster.Command {
		c := limit("g", 0.2)
		c.UpdatedAt = int64(number)
		return c
	}
	withUnknown := func(ops ...linear.Operation) []linear.Operation {
		ops = append(ops, unknown(0, 1000, first))
		for i := time.Duration(1); i <= count; i++ {
			ops = append(ops, unknown(i, 1000, update(i)))
		}
		return ops
	}

	memory := limit("g", 0)
	memory.ResourceLimits, memory.UpdatedAt = map[string]float64{"memory": 0.3}, 900

	for _, row := range []struct {
		name string
		ops  []linear.Operation
		want verdict
	}{
		{"all are lost", withUnknown(op(2000, 2001, second), list(t, 3000, 3001, second)), passed},
		{"only the creation is made", withUnknown(list(t, 2000, 2001, first), op(3000, 3001, remove("g"))), passed},
		{
			"only a later write of another field is made",
			withUnknown(op(0, 0, second), unknown(900, 1000, memory), list(t, 2000, 2001, second, memory)),
			passed,
		},
		{
			"all are made, but the list has another order",
			withUnknown(
				op(500, 3000, remove("g")), op(501, 3001, second), list(t, 2000, 2001, first, update(count)),
				op(4000, 4001, update(4000)), list(t, 5000, 5001, second, update(4000))),
			passed,
		},
		{"a read among them misses the group", withUnknown(op(10, 11, second), list(t, 100, 101)), failed},
		{
			"a read among them misses an acknowledged update",
			withUnknown(op(0, 0, second), op(50, 51, memory), list(t, 100, 101, second)),
			failed,
		},
		{
			"a read goes back to one of them",
			withUnknown(
				list(t, 100, 101, first, update(5)), list(t, 110, 111, first, update(9)), list(t, 120, 121, first, update(5))),
			failed,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Equal(t, row.want, verdictOf(row.ops))
		})
	}
}
