package rest

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// access says who may use an endpoint when [Config.Admins] is set. The zero value is invalid, so that
// [newRoutes] can panic if an endpoint's access was left out.
type access int

const (
	// anyUser admits every authenticated user. The handler may still call requireAdmin for some requests.
	anyUser access = iota + 1
	// adminOnly admits only the users in [Config.Admins], or every user if that list is empty. It
	// protects configuration changes, /_wlmsim, and requests that could disrupt other users. Cancelling a
	// task and deleting an index are such requests: tasks and indices record no owner to check, and a
	// deleted index can be recreated with other settings. Listing points in time is another, because
	// anyone who learns the ID of one can close it.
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

// checkLogin authenticates a request when [Config.Admins] is set. The basic auth user name and password
// must match, and only an admin may send the headers that impersonate another user or role.
func (g *guard) checkLogin(r *http.Request) error {
	if name, password, _ := r.BasicAuth(); !g.passwords.accepts(name, password) {
		return errUnauthorized
	}
	for _, header := range []string{HeaderUser, HeaderRole, headerUserInfo} {
		if r.Header[header] != nil {
			return g.requireAdmin(r, "header "+header)
		}
	}
	return nil
}

// requireAdmin returns a 403 error if admins are configured and the request's user is not one of them.
// It does not check the password, so the request must already be authenticated.
func (g *guard) requireAdmin(r *http.Request, action string) error {
	name, _, _ := r.BasicAuth()
	if len(g.admins) == 0 || slices.Contains(g.admins, name) {
		return nil
	}
	return cluster.Errorf(security, "no permissions for [%s] and User [name=%s]: requires a user listed in --admin",
		shorten(action), shorten(name))
}
