package controlapi

import (
	"net"
	"net/http"
	"net/url"
	"strings"
)

// sameOriginOnly responds with 403 to cross-origin requests from browsers. Clients such as curl send
// neither an Origin nor a Sec-Fetch-Site header, and are let through.
func sameOriginOnly(next http.Handler) http.HandlerFunc {
	protection := http.NewCrossOriginProtection()
	return func(w http.ResponseWriter, r *http.Request) {
		asWrite := *r
		// Check always allows GET requests. It is given a copy marked as POST, so that reads are
		// protected too.
		asWrite.Method = http.MethodPost
		if protection.Check(&asWrite) != nil {
			const reason = "cross-origin requests to the control API are not allowed"
			writeError(w, &Error{cause{reason}, http.StatusForbidden})
			return
		}
		next.ServeHTTP(w, r)
	}
}

// knownHostOnly requires the Host header of a plain HTTP request to be localhost or a loopback
// address. This prevents DNS rebinding, in which an attacker's domain resolves to 127.0.0.1 and so
// passes the same-origin check. TLS requests are exempt, because the browser checks the name against
// the certificate.
func knownHostOnly(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		host := (&url.URL{Host: r.Host}).Hostname()
		if r.TLS == nil && !strings.EqualFold(host, "localhost") && !net.ParseIP(host).IsLoopback() {
			const reason = "without TLS, the host in the URL must be localhost or a loopback address"
			writeError(w, &Error{cause{reason}, http.StatusForbidden})
			return
		}
		next.ServeHTTP(w, r)
	}
}
