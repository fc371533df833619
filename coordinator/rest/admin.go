package rest

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// CheckAdmins returns an error unless every admin is a user with a password.
func CheckAdmins(admins []string, users map[string]User) error {
	var all []error
	for _, name := range admins {
		if _, known := users[name]; !known {
			all = append(all, fmt.Errorf("admin %q is not a configured user", shorten(name)))
		}
	}
	return errors.Join(all...)
}

var errUnauthorized = cluster.Errorf(unauthorized, "Unauthorized")

// checkLogin authenticates a request to a node with admins. There the password belongs to the
// user of basic auth, and only an admin may act as someone else.
func (g *guard) checkLogin(r *http.Request) error {
	if name, password, _ := r.BasicAuth(); !g.authenticate(name, password) {
		return errUnauthorized
	}
	for _, header := range []string{HeaderUser, HeaderRole, HeaderUserInfo} {
		if r.Header[header] != nil {
			return g.requireAdmin(r, "header "+header)
		}
	}
	return nil
}

// requireAdmin returns a 403 for an authenticated request, unless its user has all permissions.
func (g *guard) requireAdmin(r *http.Request, action string) error {
	name, _, _ := r.BasicAuth()
	if len(g.admins) == 0 || slices.Contains(g.admins, name) {
		return nil
	}
	return cluster.Errorf(security, "no permissions for [%s] and User [name=%s]: requires a user listed in --admin", shorten(action), shorten(name))
}

// authorize checks an authenticated request against its route. Unlike the path, the route has
// only one spelling.
func (g *guard) authorize(r *http.Request, to *route) error {
	first := to.segments[0]
	configures := first == "_wlm" || first == "_rules" || strings.HasSuffix(to.Pattern, "settings")
	if first == "_wlmsim" || affectsOthers(r.Method, to.Pattern) || configures && r.Method != http.MethodGet && r.Method != http.MethodHead {
		return g.requireAdmin(r, r.Method+" "+to.Pattern)
	}
	return nil
}

// affectsOthers reports whether a route can end the work of other users. Tasks and indices have
// no owner, and recreating an index changes its settings. The list of points in time has their IDs.
func affectsOthers(method, pattern string) bool {
	return strings.HasSuffix(pattern, "/_cancel") || pattern == "/_search/point_in_time/_all" || pattern == "/{index}" && method == http.MethodDelete
}
