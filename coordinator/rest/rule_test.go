package rest_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator/rest"
)

func TestDottedRuleKeysAreInvalidWhenStrict(t *testing.T) {
	w := newWorld(t, func(c *rest.Config) { c.Strict = true })
	for _, key := range []string{"principal.username", "principal.role"} {
		for _, path := range []string{"/_rules/workload_group", "/_rules/workload_group/id"} {
			r := w.do(http.MethodPut, path, `{"description":"d","workload_group":"g","`+key+`":["bob"]}`)
			require.Equal(t, http.StatusBadRequest, r.Code)
			require.Contains(t, reason(t, r), key+" is not a valid attribute")
		}
	}
}
