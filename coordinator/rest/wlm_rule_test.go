package rest_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/wlm"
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

func TestRuleUpdateReplacesTheWholePrincipal(t *testing.T) {
	rows := []struct{ update, want string }{
		{`{"principal":{"role":["dev"]}}`, `{"role":["dev"]}`},
		{`{"principal":{"username":["bob"]}}`, `{"username":["bob"]}`},
		{`{"index_pattern":["logs"]}`, `{"username":["alice"],"role":["ops"]}`},
		{`{"principal.role":["dev"]}`, `{"username":["alice"],"role":["dev"]}`},
	}

	for _, row := range rows {
		w := worldWithLogs(t, false)
		w.cluster.apply(t, &cluster.CreateGroup{Group: cluster.Group{ID: "g", Name: "g"}})
		rule := cluster.Rule{ID: "r", Description: "d", WorkloadGroup: "g", Usernames: []string{"alice"}, Roles: []string{"ops"}}
		w.cluster.apply(t, &cluster.CreateRule{Rule: rule})

		r := w.do(http.MethodPut, "/_rules/workload_group/r", row.update)

		require.Contains(t, r.Body.String(), `"principal":`+row.want, row.update)
	}
}

func TestRuleWithAPrincipalIsInvalidWithoutPrincipals(t *testing.T) {
	w := newWorld(t, func(c *rest.Config) { c.NoPrincipals, c.Switches.RuleStore = true, wlm.StoreIndex })
	w.cluster.apply(t, &cluster.CreateGroup{Group: cluster.Group{ID: "g", Name: "g"}})
	create := func(attribute string) *httptest.ResponseRecorder {
		return w.do(http.MethodPut, "/_rules/workload_group", `{"description":"d","workload_group":"g",`+attribute+`}`)
	}

	r := create(`"principal":{"username":["alice"]}`)
	require.Equal(t, http.StatusBadRequest, r.Code)
	require.Equal(t, "principal is not a valid attribute within the workload_group feature.", reason(t, r))
	require.Equal(t, http.StatusBadRequest, w.do(http.MethodGet, "/_rules/workload_group?principal.role=a", "").Code)

	require.Empty(t, create(`"index_pattern":["logs*"]`).Header().Get("Warning"))
	r = create(`"index_pattern":["*"]`)
	require.Equal(t, http.StatusOK, r.Code)
	require.Contains(t, r.Header().Get("Warning"), "its own reads of [.wlm_rules]")
}

func TestParseErrorOfARuleHasThePositionOfItsToken(t *testing.T) {
	r := newWorld(t).do(http.MethodPut, "/_rules/workload_group", "{\n \"principal\": {\"username\": \"alice\"}}")
	require.Equal(t, "[2:28] Expected START_ARRAY token for principal attribute but got VALUE_STRING", reason(t, r))
}
