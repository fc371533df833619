package rest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/wlm"
)

// adminWorld has the admin root and the user bob. Each has the name as password and as role.
func adminWorld(t *testing.T) *world {
	users := map[string]rest.User{}
	for _, name := range []string{"root", "bob"} {
		hash, err := bcrypt.GenerateFromPassword([]byte(name), bcrypt.MinCost)
		require.NoError(t, err)
		users[name] = rest.User{PasswordHash: hash, Roles: []string{name}}
	}
	return newWorld(t, func(c *rest.Config) { c.Users, c.Admins, c.QueryGroupAlias = users, []string{"root"}, true })
}

func TestOnlyAdminsConfigure(t *testing.T) {
	w := adminWorld(t)
	status := func(user, request string) int {
		method, path, _ := strings.Cut(request, " ")
		return w.do(method, path, "", "Authorization", basic(user, user)).Code
	}
	for _, request := range []string{
		"PUT /_wlm/workload_group", "POST /_wlm/workload_group/g", "DELETE /_wlm/query_group/g", "DELETE /%5Fwlm/workload_group/g/",
		"PUT /_rules/workload_group", "DELETE /_rules/workload_group/r", "PUT /_cluster/settings", "PUT /_settings", "PUT /a/_settings",
		"GET /_wlmsim/state", "GET /_wlmsim/ui", "PUT /_wlmsim/throttle", "PUT /_wlmsim/refuse", "PUT /_wlmsim/holds/wlm.acquired",
	} {
		require.Equal(t, http.StatusForbidden, status("bob", request), request)
		require.Equal(t, http.StatusUnauthorized, status("nobody", request), request)
		require.NotContains(t, []int{401, 403}, status("root", request), request)
	}
	for _, request := range []string{"GET /", "POST /_search", "GET /_wlm/stats", "GET /_cluster/settings", "PUT /settings"} {
		require.Equal(t, http.StatusOK, status("bob", request), request)
	}
}

func TestOnlyAdminsSendIdentityHeaders(t *testing.T) {
	w := adminWorld(t)
	for _, header := range []string{rest.HeaderUser, rest.HeaderRole, rest.HeaderUserInfo} {
		require.Equal(t, http.StatusForbidden, w.do("GET", "/_search", "", "Authorization", basic("bob", "bob"), header, "root").Code)
		require.Equal(t, http.StatusUnauthorized, w.do("GET", "/_search", "", "Authorization", basic("root", "bob"), header, "bob").Code)
	}
	w.do("GET", "/_search", "", "Authorization", basic("root", "root"), rest.HeaderUser, "bob", rest.HeaderRole, "extra")
	require.Equal(t, []wlm.Principal{{User: "bob", Roles: []string{"bob", "extra"}}}, w.searcher.principals)
}

func TestOnlyAdminsEndTheWorkOfOthers(t *testing.T) {
	w := adminWorld(t)
	require.Equal(t, http.StatusOK, w.do("PUT", "/a", "", "Authorization", basic("bob", "bob")).Code)
	for _, r := range []struct{ method, path, body string }{
		{"POST", "/_tasks/_cancel", ""},
		{"POST", "/_tasks/n:1/_cancel", ""},
		{"POST", "/_aliases", `{"actions":[{"remove_index":{"index":"a"}}]}`},
		{"DELETE", "/a", ""},
		{"DELETE", "/_search/scroll/x,_all", ""},
		{"GET", "/_search/point_in_time/_all", ""},
		{"DELETE", "/_search/point_in_time/_all", ""},
		{"DELETE", "/_search/point_in_time", `{"pit_id":"_all"}`},
	} {
		require.Equal(t, http.StatusForbidden, w.do(r.method, r.path, r.body, "Authorization", basic("bob", "bob")).Code, r)
		require.NotContains(t, []int{401, 403}, w.do(r.method, r.path, r.body, "Authorization", basic("root", "root")).Code, r)
	}
}
