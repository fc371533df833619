package controlapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/wlmsim/wlmsim/internal/httpredirect"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// Client calls the control API.
type Client struct {
	HTTP *http.Client
	// URL is the address of the control API, or of any running node, which redirects to it. The path
	// is ignored.
	URL            *url.URL
	User, Password string
	// Target has the flags, such as --control, that a suggested wlmsim ctl command needs to reach this cluster.
	Target control.Target
	// TargetOfAPI, if set, returns the flags that reach the control API at its own address. It matters if URL is
	// the address of a node. The ctl commands that the server suggests in its response then have these flags
	// instead of Target, because the request may have just killed or paused that node.
	TargetOfAPI func(address string) control.Target
}

// ErrTLSRequired is returned when a plain HTTP request reaches a TLS port.
var ErrTLSRequired = errors.New("the cluster uses TLS")

// maxResponse limits how many bytes of a response are read. The status of the largest cluster is far
// smaller.
const maxResponse = 64 << 20

// Do sends "status" or a fault command such as "kill" (see [control.Commands]), and returns the
// cluster's status afterwards. If the server responds with an error, the error is an [*Error].
func (c *Client) Do(ctx context.Context, command string, r control.Request) (*control.Status, error) {
	var status control.Status
	err := c.Call(ctx, command, r, &status)
	if err == nil && status.Nodes == nil {
		err = c.errNoConsole()
	}
	return &status, err
}

// address is c.URL for a message. It lacks the login and the query, either of which may be secret.
func (c *Client) address() string { return c.URL.Scheme + "://" + c.URL.Host }

func (c *Client) errNoConsole() error {
	return fmt.Errorf("%s is not the control API of wlmsim up", c.address())
}

// Call sends any command to the control API, with request as its JSON body, and decodes the result
// into response. For example, the command "limit" takes a [Limit], and "burst" takes a [Burst].
//
// Before the result of a burst, the server streams the counts so far. If Call fails midway, response has the latest
// counts.
func (c *Client) Call(ctx context.Context, command string, request, response any) error {
	started, err := c.start(ctx, command, request)
	if err != nil {
		return err
	}
	text, err := readBody(started)
	if invalid := json.Unmarshal(lastValue(text), response); invalid != nil && err == nil {
		return c.errNoConsole()
	}
	return err
}

// lastValue returns the last complete JSON value of a sequence, or nil.
func lastValue(text []byte) (last json.RawMessage) {
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var next json.RawMessage
		if err := decoder.Decode(&next); err != nil {
			return last
		}
		last = next
	}
}

// Load runs a load, and passes each line of the response to onLine when it arrives. It returns when the load is
// over. It returns earlier if ctx ends or the request fails. The timeout of c.HTTP does not apply.
func (c *Client) Load(ctx context.Context, l Load, onLine func(LoadLine)) error {
	patient, untimed := *c, *c.HTTP
	untimed.Timeout, patient.HTTP = 0, &untimed
	response, err := patient.start(ctx, "load", l)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.Header.Get("Content-Type") != jsonLines {
		return c.errNoConsole()
	}

	for lines := json.NewDecoder(response.Body); ; {
		var line LoadLine
		if err := lines.Decode(&line); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		onLine(line)
	}
}

// start sends a command, and returns the response once it has begun. The caller must close its body.
func (c *Client) start(ctx context.Context, command string, request any) (*http.Response, error) {
	api, err := c.findAPI(ctx)
	if err != nil {
		return nil, fmt.Errorf("find the control API at %s: %w", c.address(), err)
	}
	if command == "status" {
		return c.send(ctx, http.MethodGet, api, apiPath+command, nil)
	}
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	sender := *c
	if c.TargetOfAPI != nil && api.Host != c.URL.Host {
		sender.Target = c.TargetOfAPI(api.Scheme + "://" + api.Host)
	}
	return sender.send(ctx, http.MethodPost, api, apiPath+command, body)
}

// findAPI returns the address of the control API. c.URL may belong to a node instead, and nodes redirect
// PagePath to the control API's server.
func (c *Client) findAPI(ctx context.Context) (*url.URL, error) {
	response, err := c.send(ctx, http.MethodGet, c.URL, PagePath, nil)
	if err != nil {
		return nil, err
	}
	_, err = readBody(response)
	return response.Request.URL, err
}

// send sends one HTTP request, and follows redirects. Any status but 200 is an error. If there is no error, the
// caller must close the response's body.
func (c *Client) send(ctx context.Context, method string, server *url.URL, path string, body []byte) (*http.Response, error) {
	endpoint := server.ResolveReference(&url.URL{Path: path}).String()
	request, err := http.NewRequestWithContext(ctx, method, endpoint, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if path == apiPath+"burst" || path == apiPath+"load" {
		request.Header.Set("Accept", jsonLines)
	}
	if c.Target != "" && method == http.MethodPost {
		request.Header.Set(headerTarget, url.PathEscape(string(c.Target)))
	}
	if c.Password != "" {
		request.SetBasicAuth(c.User, c.Password)
	}

	response, err := httpredirect.Do(c.HTTP, request)
	if err != nil || response.StatusCode == http.StatusOK {
		return response, err
	}

	text, _ := readBody(response) // If the body cannot be read, the error names the HTTP status instead.
	wantsTLS := bytes.HasPrefix(text, []byte("Client sent an HTTP request to an HTTPS server"))
	if response.StatusCode == http.StatusBadRequest && wantsTLS {
		// Go's HTTPS server reports a plain HTTP request only through this text in the body.
		return nil, ErrTLSRequired
	}
	return nil, errorOf(response.StatusCode, text)
}

// readBody reads and closes a body. If the body breaks off, it returns the start of it with the error.
func readBody(response *http.Response) ([]byte, error) {
	defer response.Body.Close()
	return io.ReadAll(io.LimitReader(response.Body, maxResponse))
}
