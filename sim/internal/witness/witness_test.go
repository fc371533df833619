package witness

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

// Guards against a new set of methods that Complete or OptionalOf lacks, which the node would silently never call.
func TestCompleteWitnessHasEverySet(t *testing.T) {
	for field, value := range reflect.ValueOf(OptionalOf(struct{ Complete }{})).Fields() {
		require.False(t, value.IsNil(), field.Name)
	}
}
