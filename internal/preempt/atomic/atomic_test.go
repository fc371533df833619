package atomic_test

import (
	"math"
	"math/rand/v2"
	"reflect"
	std "sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
)

func TestTypesBehaveLikeTheStandardOnes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, row := range []struct {
		want, got any
		values    []any
	}{
		{new(std.Int32), new(atomic.Int32), []any{int32(0), int32(1), int32(-1), int32(math.MaxInt32)}},
		{new(std.Int64), new(atomic.Int64), []any{int64(0), int64(1), int64(-1), int64(math.MaxInt64)}},
		{new(std.Uint32), new(atomic.Uint32), []any{uint32(0), uint32(1), uint32(math.MaxUint32)}},
		{new(std.Uint64), new(atomic.Uint64), []any{uint64(0), uint64(1), uint64(math.MaxUint64)}},
		{new(std.Bool), new(atomic.Bool), []any{false, true}},
		{new(std.Value), new(atomic.Value), []any{"a", "b"}},
		{new(std.Pointer[int]), new(atomic.Pointer[int]), []any{new(1), new(2)}},
	} {
		want, got := reflect.ValueOf(row.want), reflect.ValueOf(row.got)
		for range 1000 {
			method := want.Type().Method(random.IntN(want.NumMethod()))
			var args []reflect.Value
			for range method.Type.NumIn() - 1 {
				args = append(args, reflect.ValueOf(row.values[random.IntN(len(row.values))]))
			}
			results := got.MethodByName(method.Name).Call(args)
			for i, result := range want.Method(method.Index).Call(args) {
				require.Equal(t, result.Interface(), results[i].Interface(), "%T.%s", row.want, method.Name)
			}
		}
	}
}
