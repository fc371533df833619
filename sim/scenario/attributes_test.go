package scenario_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A struct tag cannot be computed, so the schema repeats the keys of the table.
func TestSchemaListsEveryThrottleAttribute(t *testing.T) {
	field, _ := reflect.TypeFor[scenario.Group]().FieldByName("By")
	want := "enum=" + strings.Join(append(throttleby.Keys[string](), "group"), ",enum=")
	if got := field.Tag.Get("jsonschema"); got != want {
		t.Errorf("Group.By has the tag %q, want %q", got, want)
	}
}
