package importer

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/httpredirect"
	"github.com/wlmsim/wlmsim/internal/neterr"
	"github.com/wlmsim/wlmsim/internal/urlsecret"
)

// Login has the address of a cluster and the credentials with which to read from it.
type Login struct {
	// URL is the address of any node, such as https://localhost:9200.
	URL            string
	User, Password string
	// CA names a PEM file with the certificates to trust. If it is "", the system's are trusted.
	CA string
	// Cert and Key name the PEM files of a client certificate and its private key. Both are optional.
	Cert, Key string
	// Insecure turns off the verification of the server's certificate.
	Insecure bool

	// Transport sends the HTTP requests. If it is nil, they go over the real network.
	Transport http.RoundTripper
}

// client reads from one node of a cluster. It sends GET requests only, and is not safe for concurrent use.
type client struct {
	http.Client
	// Login has the URL for messages, whose secrets are masked. base is the URL for requests.
	Login
	base string
	// responded is true once the node has sent any HTTP response. After that, an error message no longer
	// suggests https:// in place of http://.
	responded bool
	// worked has the API routes that have returned status 200 at least once. [watcher.readSortedRules] also adds
	// the route of each page in advance, because the first page has shown that the API exists.
	worked map[route]bool
}

// A request that times out, loses its connection or finds the cluster overloaded is sent up to maxAttempts
// times. The backoff starts at firstBackoff and doubles.
//
// A cluster that has responded before may just be slow, as _cat/indices is with many shards. So each time that a
// request to such a cluster times out, the next attempt gets twice as long, starting at requestTimeout. If an
// attempt with longestTimeout times out too, the request fails.
const (
	requestTimeout = 10 * time.Second
	longestTimeout = 40 * time.Second
	maxAttempts    = 5
	firstBackoff   = 200 * time.Millisecond
)

// maxResponseBytes is the largest response that is read. It is enough for the statistics of about 100,000
// indices.
const maxResponseBytes = 256 << 20

func newClient(l Login) (*client, error) {
	at, err := url.Parse(l.URL)
	if err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https" {
		return nil, errors.New("invalid cluster address: want one such as https://localhost:9200")
	}
	if at.User != nil && l.User == "" {
		l.User = at.User.Username()
		l.Password, _ = at.User.Password()
	}
	// Errors quote the URL, and an imported file can store them as warnings, so no secret may stay in it.
	at.User = nil
	base := strings.TrimSuffix(at.String(), "/")
	l.URL = urlsecret.MaskWhole(base)
	config, err := l.tlsConfig()
	if err != nil {
		return nil, err
	}
	if l.Transport == nil {
		l.Transport = &http.Transport{TLSClientConfig: config, Proxy: http.ProxyFromEnvironment}
	}
	return &client{
		Login:  l,
		base:   base,
		worked: map[route]bool{},
		Client: http.Client{Transport: l.Transport},
	}, nil
}

// clone returns a client for another goroutine. The two share their connections.
func (c *client) clone() *client {
	other := *c
	other.worked = maps.Clone(c.worked)
	return &other
}

func (l *Login) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{InsecureSkipVerify: l.Insecure}
	if l.CA != "" {
		text, err := os.ReadFile(l.CA)
		if err != nil {
			return nil, fmt.Errorf("--server-ca: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("--server-ca: %s has no certificate in PEM format", l.CA)
		}
	}
	if l.Cert != "" || l.Key != "" {
		pair, err := tls.LoadX509KeyPair(cmp.Or(l.Cert, l.Key), cmp.Or(l.Key, l.Cert))
		if err != nil {
			return nil, fmt.Errorf("--server-cert and --server-key: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// route is the path of an OpenSearch API, and the permission that the security plugin requires for it.
type route struct{ path, permission string }

// statusError is the error for an HTTP response whose status is not 200.
type statusError struct {
	route
	status int
	body   []byte

	// routeWorked is true if the same route returned status 200 earlier, which proves that it exists.
	routeWorked bool
	// loginWorked is true if any route returned status 200 earlier, which proves that the credentials were
	// valid.
	loginWorked bool
}

func (e *statusError) Error() string {
	path, _, _ := strings.Cut(e.path, "?")
	text := fmt.Sprintf("GET %s: %d %s", path, e.status, http.StatusText(e.status))
	switch unauthorized := e.status == http.StatusUnauthorized; {
	case e.absent():
		return "this cluster does not support GET " + path
	case e.denied() && !e.loginWorked:
		return fmt.Sprintf(
			"%s: log in (--server-user or --server-cert) as a user with the permission %s; AWS SigV4 is not supported",
			text, e.permission)
	case unauthorized && e.routeWorked:
		return text + ": the cluster no longer accepts the login"
	case unauthorized:
		// Amazon OpenSearch Service returns 401 for the APIs that it does not offer.
		return text + ": the cluster refuses this route, although it accepts others; a managed service may not offer it"
	case e.denied():
		return fmt.Sprintf("%s: the user needs the permission %s", text, e.permission)
	case len(e.body) == 0:
		return text
	}
	return fmt.Sprintf("%s: %.200q", text, urlsecret.Mask(string(e.body))) // The body may repeat the URL.
}

func (e *statusError) denied() bool {
	return e.status == http.StatusUnauthorized || e.status == http.StatusForbidden
}

func (e *statusError) absent() bool {
	return e.unrouted() && !e.routeWorked
}

// unrouted reports whether the HTTP status, such as 404, means that the server has no such API. A proxy
// can return these statuses briefly while it reloads, so they are retried if the route has worked before.
func (e *statusError) unrouted() bool {
	switch e.status {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented:
		return true
	}
	return false
}

func isTransient(err error) bool {
	if e, ok := errors.AsType[*statusError](err); ok {
		overloaded := e.status == http.StatusTooManyRequests || e.status == http.StatusRequestTimeout
		return overloaded || e.status >= http.StatusBadGateway || e.unrouted() && e.routeWorked
	}
	dropped := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || neterr.Reset(err)
	return dropped || isTimeout(err)
}

func isTimeout(err error) bool {
	e, ok := errors.AsType[net.Error](err)
	return ok && e.Timeout()
}

// get sends a GET request and decodes the JSON response. It retries transient errors, such as a 429.
func (c *client) get(ctx context.Context, r route, response any) error {
	timeout := requestTimeout
	for attempt := 1; ; attempt++ {
		err := c.getWithin(ctx, timeout, r, response)
		if c.responded && isTimeout(err) {
			timeout *= 2
		}
		if attempt == maxAttempts || timeout > longestTimeout || !isTransient(err) {
			return err
		}
		select {
		case <-time.After(firstBackoff << (attempt - 1)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (c *client) getOnce(ctx context.Context, r route, decoded any) error {
	return c.getWithin(ctx, requestTimeout, r, decoded)
}

func (c *client) getWithin(ctx context.Context, timeout time.Duration, r route, decoded any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.base+r.path, nil)
	if err != nil {
		return err
	}
	if c.User != "" {
		request.SetBasicAuth(c.User, c.Password)
	}

	timed := c.Client
	timed.Timeout = timeout
	response, err := httpredirect.Do(&timed, request)
	if err != nil {
		return c.explain(err)
	}
	defer response.Body.Close()
	c.responded = true

	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponseBytes))
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return fmt.Errorf("GET %s: the response is larger than %d MiB", r.path, maxResponseBytes>>20)
	}
	if err != nil {
		return fmt.Errorf("GET %s: %w", r.path, err)
	}

	if response.StatusCode != http.StatusOK {
		return &statusError{
			route:       r,
			status:      response.StatusCode,
			body:        body,
			routeWorked: c.worked[r],
			loginWorked: len(c.worked) > 0,
		}
	}
	c.worked[r] = true

	if err := json.Unmarshal(body, decoded); err != nil {
		return fmt.Errorf("GET %s: not an OpenSearch response: %w", r.path, err)
	}
	return nil
}

// explain turns a connection error into a message that suggests a fix, such as --server-ca for an
// untrusted certificate.
func (c *client) explain(err error) error {
	var unknown *tls.CertificateVerificationError
	var notTLS tls.RecordHeaderError
	switch {
	case errors.As(err, new(*httpredirect.Error)):
		return err
	case errors.As(err, &unknown):
		return fmt.Errorf("%s has a certificate that is not trusted: use --server-ca FILE, or --server-insecure: %w",
			c.URL, unknown.Err)
	case strings.Contains(err.Error(), "remote error: tls") && strings.Contains(err.Error(), "certificate"):
		return fmt.Errorf("%s requires a trusted client certificate: use --server-cert and --server-key: %w",
			c.URL, errors.Unwrap(err))
	case errors.As(err, &notTLS), errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%s does not speak TLS: use http://", c.URL)
	case strings.HasPrefix(c.URL, "http://") && errors.Is(err, io.EOF) && !c.responded:
		return fmt.Errorf("%s closed the connection: try https://", c.URL)
	}
	return fmt.Errorf("%s is not responding: %w", c.URL, errors.Unwrap(err))
}
