package rest

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// access says who may use an endpoint when the node has admins. The zero value is invalid, so that
// [newRoutes] notices an endpoint that declares none.
type access int

const (
	anyUser access = iota + 1 // Anyone may call it, but the handler may still use requireAdmin for some requests.
	// adminOnly is for configuration, /_wlmsim, and whatever can end the work of other users: tasks
	// and indices have no owner, recreating an index changes its settings, and the list of
	// points in time has their IDs.
	adminOnly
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
	return cluster.Errorf(security, "no permissions for [%s] and User [name=%s]: requires a user listed in --admin",
		shorten(action), shorten(name))
}
