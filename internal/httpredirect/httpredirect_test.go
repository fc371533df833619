package httpredirect_test

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/httpredirect"
)

// chain is a transport that redirects each request to the next of its locations, and then responds with 200.
type chain struct {
	locations []string
	requests  []*http.Request
}

func (c *chain) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if hop := len(c.requests); hop < len(c.locations) {
		w.Header().Set("Location", c.locations[hop])
		w.WriteHeader(http.StatusTemporaryRedirect)
	}
	c.requests = append(c.requests, r)
	return w.Result(), nil
}

// logins are the ways to add credentials to a request.
var logins = map[string]func(*http.Request){
	"password": func(r *http.Request) { r.SetBasicAuth("admin", "secret") },
	"token":    func(r *http.Request) { r.Header.Set("Authorization", "Bearer secret") },
	"URL": func(r *http.Request) {
		r.URL, _ = r.URL.Parse(strings.Replace(r.URL.String(), "://", "://admin:secret@", 1))
	},
}

func get(t *testing.T, client *http.Client, address string, login func(*http.Request)) error {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	require.NoError(t, err)
	login(request)
	response, err := httpredirect.Do(client, request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func anonymous(*http.Request) {}

func TestCredentialsStayOnTheirHostAndUnderTLS(t *testing.T) {
	for _, test := range []struct {
		name, route string
		refusal     string // of the route's last redirect
	}{
		{"relative", "https://a.test/x /y", ""},
		{"another port", "https://a.test:1/x https://a.test:2/x", ""},
		{"to TLS", "http://a.test/x https://a.test/x", ""},
		{"plain", "http://a.test:1/x http://a.test:2/x", ""},
		{"another case", "https://a.test/x https://A.TEST/x", ""},
		{"IPv6", "https://[::1]:1/x https://[::1]:2/x", ""},
		{"from TLS", "https://a.test/x http://a.test/x", "https://a.test/x redirects to http://a.test/x: .*plain HTTP"},
		{"to TLS and back", "http://a.test/x https://a.test/y http://a.test/z", "https://a.test/y redirects to http://a.test/z: "},
		{"another host", "https://a.test/x https://b.test/x", "redirects to https://b.test/x: .*another host"},
		{"subdomain", "https://a.test/x https://b.a.test/x", "another host"},
		{"without a scheme", "https://a.test/x //b.test/x", "another host"},
		{"second hop", "https://a.test/x /y https://b.test/x", "https://a.test/y redirects to https://b.test/x: "},
		{"secrets in the target", "https://a.test/x https://admin:secret@b.test/x?token=secret", "to https://b.test/x: "},
	} {
		route := strings.Fields(test.route)
		for kind, login := range logins {
			t.Run(test.name+"/"+kind, func(t *testing.T) {
				c := &chain{locations: route[1:]}
				err := get(t, &http.Client{Transport: c}, route[0], login)
				if test.refusal == "" {
					require.NoError(t, err)
					require.NotEmpty(t, c.requests[1].Header.Get("Authorization"))
					require.Equal(t, c.requests[0].Header.Get("Authorization"), c.requests[1].Header.Get("Authorization"))
					return
				}
				require.ErrorAs(t, err, new(*httpredirect.Error))
				require.Regexp(t, test.refusal, err.Error())
				require.NotContains(t, err.Error(), "secret")
				require.Len(t, c.requests, len(route)-1)
			})
		}
		t.Run(test.name+"/anonymous", func(t *testing.T) {
			c := &chain{locations: route[1:]}
			require.NoError(t, get(t, &http.Client{Transport: c}, route[0], anonymous))
			require.Len(t, c.requests, len(route))
		})
	}
}

func TestClientCertificateStaysOnItsHost(t *testing.T) {
	for target, followed := range map[string]bool{"https://a.test:2/": true, "https://b.test/": false} {
		c := &chain{locations: []string{target}}
		transport := &http.Transport{TLSClientConfig: &tls.Config{Certificates: make([]tls.Certificate, 1)}}
		transport.RegisterProtocol("https", c)
		err := get(t, &http.Client{Transport: transport}, "https://a.test/", anonymous)
		require.Equal(t, followed, err == nil, err)
		require.Equal(t, followed, len(c.requests) == 2)
	}
}

func TestLimitIsThatOfNetHTTP(t *testing.T) {
	loop := strings.Fields(strings.Repeat("/again ", 50))
	standard, guarded := &chain{locations: loop}, &chain{locations: loop}
	_, err := (&http.Client{Transport: standard}).Get("https://a.test/")
	require.Error(t, err)
	require.ErrorContains(t, get(t, &http.Client{Transport: guarded}, "https://a.test/", anonymous), "stopped after 10 redirects")
	require.Len(t, guarded.requests, len(standard.requests))
}

func TestClientsOwnPolicyStillApplies(t *testing.T) {
	c := &chain{locations: []string{"/y"}}
	never := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	require.NoError(t, get(t, &http.Client{Transport: c, CheckRedirect: never}, "https://a.test/", anonymous))
	require.Len(t, c.requests, 1)
}
