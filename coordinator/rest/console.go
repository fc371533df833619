package rest

import (
	"net"
	"net/http"
	"net/url"

	"github.com/wlmsim/wlmsim/cluster"
)

// RequireLogin wraps next so that requests must authenticate as they would with a node that has this
// config. If config.Admins is not empty, only admins are let through.
func RequireLogin(config Config, next http.Handler) http.Handler {
	config.fillDefaults()
	h := &Handler{
		config: config,
		guard: guard{
			ignoreNames: config.NoPrincipals,
			users:       config.Users,
			admins:      config.Admins,
			verified:    map[string][32]byte{},
		},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, err := h.guard.principal(r)
		if err == nil {
			err = h.guard.requireAdmin(r, r.Method+" "+r.URL.Path)
		}
		if err != nil {
			c := h.newCall(w, r)
			defer c.memory.ReleaseAll()
			c.fail(err)
			c.write()
			return
		}
		next.ServeHTTP(w, r)
	})
}

// redirectToPage handles /_wlmsim/ui by redirecting to the web page that shows the running cluster.
func (c *call) redirectToPage() error {
	page, err := url.Parse(c.config.PageURL)
	if err != nil || page.Host == "" {
		return cluster.Errorf(cluster.ResourceNotFound,
			"the live page is only available on clusters started with wlmsim up")
	}
	// If the page listens on a wildcard address such as 0.0.0.0, the client cannot connect to that.
	// Redirect to the host name by which the client reached this node instead.
	if net.ParseIP(page.Hostname()).IsUnspecified() {
		page.Host = net.JoinHostPort((&url.URL{Host: c.r.Host}).Hostname(), page.Port())
	}
	c.header("Location", page.String())
	c.status = http.StatusFound
	return c.reply(plainText(page.String() + "\n"))
}
