package rest

import (
	"net"
	"net/http"
	"net/url"

	"github.com/wlmsim/wlmsim/cluster"
)

// RequireLogin puts the login rules of a node in front of another handler. If the node has
// admins, only they pass.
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

// redirectToPage handles /_wlmsim/ui.
func (c *call) redirectToPage() error {
	page, err := url.Parse(c.config.PageURL)
	if err != nil || page.Host == "" {
		return cluster.Errorf(cluster.ResourceNotFound,
			"the live page is only available on clusters started with wlmsim up")
	}
	// A wildcard address is of no use to the client, so keep the host name by which it reached this node.
	if net.ParseIP(page.Hostname()).IsUnspecified() {
		page.Host = net.JoinHostPort((&url.URL{Host: c.r.Host}).Hostname(), page.Port())
	}
	c.header("Location", page.String())
	c.status = http.StatusFound
	return c.reply(plainText(page.String() + "\n"))
}
