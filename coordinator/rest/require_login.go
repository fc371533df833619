package rest

import (
	"net"
	"net/http"
	"net/url"
	"strings"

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
			passwords:   newPasswordChecker(config.Users),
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

// pageForAdminsOnly is what a browser shows instead of a security_exception.
const pageForAdminsOnly plainText = "Only an administrator may open the live page: the user admin, or one that wlmsim up lists in --admin. " +
	"To log in as another user, open the page in a private window.\n"

// opensLivePage reports whether a browser asks for the live page. On the control API's port, "/" leads there too.
func (c *call) opensLivePage() bool {
	return (c.r.URL.Path == "/_wlmsim/ui" || c.r.URL.Path == "/") && strings.Contains(c.r.Header.Get("Accept"), "text/html")
}

// redirectToPage handles /_wlmsim/ui by redirecting to the web page that shows the running cluster.
func (c *call) redirectToPage() error {
	page, err := url.Parse(c.config.PageURL)
	if err != nil || page.Host == "" {
		return cluster.Errorf(cluster.ResourceNotFound,
			"the live page is only available on clusters started with wlmsim up")
	}
	// A client sends its password only to the host name that it was given, so that name is kept if possible.
	name := (&url.URL{Host: c.r.Host}).Hostname()
	if nameLeadsTo(net.ParseIP(page.Hostname()), name, c.r) {
		page.Host = net.JoinHostPort(name, page.Port())
	}
	c.header("Location", page.String())
	c.status = http.StatusFound
	return c.reply(plainText(page.String() + "\n"))
}

// nameLeadsTo reports whether the host name in a request also leads to the page, which listens on the given
// address. The Host header alone does not prove that, since it can have any name. Without TLS, the page
// accepts only localhost. With TLS, the name must be the one for which the client checked the certificate,
// which the page shares with the nodes.
func nameLeadsTo(page net.IP, name string, r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	sameAddress := local != nil && local.IP.Equal(page)
	switch {
	case name == "":
		return false
	case page.IsUnspecified(): // No client can connect to a wildcard address such as 0.0.0.0.
		return true
	case strings.EqualFold(name, "localhost"):
		return page.Equal(net.IPv4(127, 0, 0, 1)) || (sameAddress && page.IsLoopback())
	}
	return sameAddress && r.TLS != nil && strings.EqualFold(name, r.TLS.ServerName)
}
