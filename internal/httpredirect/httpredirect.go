package httpredirect

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/wlmsim/wlmsim/internal/urlsecret"
)

// maxRedirects is the limit of net/http's default policy. This package replaces that policy, so it must enforce the
// limit itself.
const maxRedirects = 10

// Error reports a redirect that was not followed.
type Error struct {
	// From and To are URLs without their user, password and query, any of which may be secret.
	From, To string

	reason string
}

func (e *Error) Error() string {
	return fmt.Sprintf("%.200s redirects to %.200s: %s", e.From, e.To, e.reason)
}

// Do is like client.Do, but returns an [*Error] for a redirect that would expose credentials, and for the tenth
// redirect. If the client has a policy of its own, that policy decides about the other redirects. No error has
// the login or the query's values of a URL.
func Do(client *http.Client, request *http.Request) (*http.Response, error) {
	guarded := *client
	guarded.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		if err := check(next, via, hasCertificate(client)); err != nil {
			return err
		}
		if client.CheckRedirect != nil {
			return client.CheckRedirect(next, via)
		}
		return nil
	}
	response, err := guarded.Do(request)
	if refused, ok := errors.AsType[*Error](err); ok {
		// Return the error without the url.Error that wraps it. That wrapper quotes the Location header, including
		// any password there.
		return nil, refused
	}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		// Package http hides only the password of the URL. Its cause can quote an invalid Location header whole.
		failed.URL = urlsecret.MaskWhole(failed.URL)
		if masked := urlsecret.Mask(failed.Err.Error()); masked != failed.Err.Error() {
			failed.Err = errors.New(masked)
		}
	}
	return response, err
}

// Check is the policy of [Do] as a value for [http.Client.CheckRedirect]. It is for clients that are
// handed to other people's code, and that have no certificate.
func Check(next *http.Request, via []*http.Request) error { return check(next, via, false) }

func check(next *http.Request, via []*http.Request, withCertificate bool) error {
	first, previous := via[0], via[len(via)-1]
	refuse := func(reason string) error {
		return &Error{From: withoutSecrets(previous.URL), To: withoutSecrets(next.URL), reason: reason}
	}
	switch {
	case len(via) >= maxRedirects:
		return refuse(fmt.Sprintf("stopped after %d redirects; use the address of the server itself", maxRedirects))
	case !withCertificate && !hasCredentials(first):
		return nil
	case previous.URL.Scheme == "https" && next.URL.Scheme != "https":
		return refuse("credentials are not sent from TLS to plain HTTP; " +
			"use an https:// address that does not redirect, or make the server redirect to https://")
	case !strings.EqualFold(first.URL.Hostname(), next.URL.Hostname()):
		return refuse("credentials are not sent to another host; if you trust that host, use its address instead")
	}
	// Copy the credentials, because net/http drops them in two cases even on the same host. It drops the URL's
	// user and password if the redirect has an absolute URL. It drops the Authorization header if the redirect
	// spells the host name with different capitalization.
	if next.URL.User == nil {
		next.URL.User = first.URL.User
	}
	if login, found := first.Header["Authorization"]; found {
		next.Header["Authorization"] = login
	}
	return nil
}

func hasCredentials(r *http.Request) bool {
	return r.URL.User != nil || r.Header.Get("Authorization") != "" || r.Header.Get("Cookie") != ""
}

func hasCertificate(client *http.Client) bool {
	transport, ok := client.Transport.(*http.Transport)
	if !ok || transport.TLSClientConfig == nil {
		return false
	}
	config := transport.TLSClientConfig
	return len(config.Certificates) > 0 || config.GetClientCertificate != nil
}

func withoutSecrets(u *url.URL) string {
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
}
