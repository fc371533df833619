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

func TestAdminOnlyRoutes(t *testing.T) {
	w := adminWorld(t)
	status := func(user, method, path string) int { // the unknown parameter keeps the handler from running
		return w.do(method, path+"?no_such=1", "", "Authorization", basic(user, user)).Code
	}

	forbidden := map[string]string{}
	for _, route := range w.handler.Routes() {
		for _, method := range route.Methods {
			path := fill(route.Pattern)
			require.Equal(t, http.StatusUnauthorized, w.do(method, path, "").Code, "%s %s", method, path)
			require.Equal(t, http.StatusBadRequest, status("root", method, path), "%s %s", method, path)
			if status("bob", method, path) != http.StatusBadRequest {
				require.Equal(t, http.StatusForbidden, status("bob", method, path), "%s %s", method, path)
				forbidden[route.Pattern] = strings.TrimSpace(forbidden[route.Pattern] + " " + method)
			}
		}
	}

	require.Equal(t, map[string]string{
		"/_wlm/workload_group": "POST PUT", "/_wlm/workload_group/{name}": "DELETE POST PUT",
		"/_wlm/query_group": "POST PUT", "/_wlm/query_group/{name}": "DELETE POST PUT",
		"/_rules/workload_group": "PUT", "/_rules/workload_group/{id}": "DELETE PUT",
		"/_cluster/settings": "PUT", "/_settings": "PUT", "/{index}/_settings": "PUT", "/{index}": "DELETE",
		"/_tasks/_cancel": "POST", "/_tasks/{task}/_cancel": "POST", "/_search/point_in_time/_all": "DELETE GET",
		"/_wlmsim/state": "GET", "/_wlmsim/ui": "GET HEAD", "/_wlmsim/metrics": "GET",
		"/_wlmsim/throttle": "DELETE GET PUT", "/_wlmsim/refuse": "DELETE GET PUT",
		"/_wlmsim/holds": "GET", "/_wlmsim/holds/{step}": "DELETE GET PUT",
	}, forbidden)

	require.Equal(t, http.StatusForbidden, status("bob", "DELETE", "/%5Fwlm/workload_group/g/"))
	require.Equal(t, http.StatusUnauthorized, status("nobody", "PUT", "/_settings"))
	require.Equal(t, http.StatusOK, w.do("POST", "/_search", "", "Authorization", basic("bob", "bob")).Code)
}

func TestBrowserOfAnotherUserIsToldWhoMayOpenThePage(t *testing.T) {
	response := adminWorld(t).do("GET", "/_wlmsim/ui", "", "Authorization", basic("bob", "bob"), "Accept", "text/html,*/*")
	require.Equal(t, http.StatusForbidden, response.Code)
	require.Regexp(t, "^Only an administrator may open the live page", response.Body.String())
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

	requests := []struct{ method, path, body string }{
		{"POST", "/_tasks/_cancel", ""},
		{"POST", "/_tasks/n:1/_cancel", ""},
		{"POST", "/_aliases", `{"actions":[{"remove_index":{"index":"a"}}]}`},
		{"DELETE", "/a", ""},
		{"DELETE", "/_search/scroll/x,_all", ""},
		{"GET", "/_search/point_in_time/_all", ""},
		{"DELETE", "/_search/point_in_time/_all", ""},
		{"DELETE", "/_search/point_in_time", `{"pit_id":"_all"}`},
	}

	for _, r := range requests {
		require.Equal(t, http.StatusForbidden, w.do(r.method, r.path, r.body, "Authorization", basic("bob", "bob")).Code, r)
		require.NotContains(t, []int{401, 403}, w.do(r.method, r.path, r.body, "Authorization", basic("root", "root")).Code, r)
	}
}
