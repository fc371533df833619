package controlapi

import (
	"bytes"
	"crypto/rand"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net/http"
	"reflect"
	"strconv"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/drainbody"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/report/page"
	"github.com/wlmsim/wlmsim/wlm"
)

// PagePath is the URL path of the web page, and apiPath is the prefix of the control API's routes.
const (
	PagePath = "/_wlmsim/ui"
	apiPath  = "/_wlmsim/ctl/"
)

// headerTarget is the header that carries the client's [control.Target], percent-encoded.
const headerTarget = "X-Wlmsim-Ctl-Flags"

// maxBody limits the size of a request body. It has room for a partition command that names every node
// of the largest cluster.
const maxBody = 16 << 10

// Config describes the live cluster that the server shows and controls.
type Config struct {
	Controller *control.Controller
	// REST is the HTTP configuration of the nodes. The server uses it to authenticate the same users.
	REST rest.Config
	// Switches are the nodes' switches. They decide how a limit is written in JSON, and which user's or role's
	// bucket a burst is charged to.
	Switches wlm.Switches
	// Nodes is the HTTP client for the server's own requests to the nodes.
	Nodes *http.Client
	// Loads is the HTTP client for the searches of the "load" command. It must keep its connections alive, or a
	// load would use up the machine's ephemeral ports.
	Loads *http.Client
	// Index is the index to which "burst" and "load" send their searches.
	Index string
	// Curl is the start of the example commands on the web page, such as "curl -u 'admin'".
	Curl string
}

type server struct {
	Config
	// searches counts the searches of "burst" commands that are in flight.
	searches atomic.Int64
	// bursts counts the "burst" commands so far, to give each a unique ID.
	bursts atomic.Int64
	// pendingLimits maps a group's name to the *control.Group that its latest "limit" command will produce,
	// until that command returns.
	pendingLimits sync.Map
	loads         loadList
}

// statusResponse is the response to a request for the status.
type statusResponse struct {
	*control.Status
	// Instance differs for each server, so that an open page notices that wlmsim up has been started again. The
	// cluster's ID would not do, because a restart on a data directory keeps that ID, but resets all counts.
	Instance string     `json:"instance"`
	Page     pageStatus `json:"page"`
}

// historyResponse is the response to a request for the history.
type historyResponse struct {
	control.History
	Page pageHistory `json:"page"`
}

// New returns an HTTP server for the control API and the web page. The caller starts and closes it.
func New(c Config) *http.Server {
	s := &server{Config: c}
	d := &demo{api: s, turn: make(chan struct{}, 1), changes: demoChanges{api: s}}
	instance := rand.Text()
	api := http.NewServeMux()
	api.HandleFunc("GET "+apiPath+"status", func(w http.ResponseWriter, r *http.Request) {
		status, forPage := s.statusForPage(r.Context(), d)
		writeJSON(w, http.StatusOK, statusResponse{status, instance, forPage})
	})
	api.HandleFunc("GET "+apiPath+"history", func(w http.ResponseWriter, _ *http.Request) {
		history := c.Controller.History()
		writeJSON(w, http.StatusOK, historyResponse{history, newPageHistory(history)})
	})
	api.Handle("POST "+apiPath+"limit", withJSON(s.changeLimit))
	api.Handle("POST "+apiPath+"burst", withProgress(s.sendBurst))
	api.Handle("POST "+apiPath+"load", withProgress(s.sendLoad))
	api.Handle("POST "+apiPath+"demo/late-limit", d.handler(d.showLateLimit))
	api.Handle("POST "+apiPath+"demo/uncounted-429s", d.handler(d.showUncounted))
	api.Handle("POST "+apiPath+"demo/release", d.handler(d.release))
	api.Handle("POST "+apiPath+"{command}", withJSON(s.changeFaults))
	routes := http.NewServeMux()
	routes.Handle(apiPath, sameOriginOnly(api))
	routes.Handle("GET "+PagePath, page.Live(c.Curl))
	routes.Handle("GET /{$}", http.RedirectHandler(PagePath, http.StatusFound))
	return &http.Server{
		Handler:           drainbody.Handler(knownHostOnly(rest.RequireLogin(c.REST, routes)), rest.MaxBody),
		MaxHeaderBytes:    rest.MaxHeaders,
		ReadHeaderTimeout: rest.ReadHeaderTimeout,
		ReadTimeout:       rest.ReadTimeout,
		IdleTimeout:       rest.IdleTimeout,
		// The error log is discarded. A browser that does not trust the generated CA would fill it
		// with TLS handshake errors.
		ErrorLog: log.New(io.Discard, "", 0),
	}
}

// jsonLines is the media type of a response that has one JSON value per line.
const jsonLines = "application/x-ndjson"

// withProgress is like [withJSON], for a command that takes a while. handle gets a function to which it passes the
// counts so far. If the client accepts [jsonLines], each call sends a line ahead of the result, so the client has
// the latest counts even if it stops waiting.
func withProgress[T any](handle func(*http.Request, T, func(any)) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		progress := func(soFar any) {
			if r.Header.Get("Accept") != jsonLines {
				return
			}
			w.Header().Set("Content-Type", jsonLines)
			// Encode and Flush fail only if the client has disconnected, which also ends the command.
			_ = json.NewEncoder(w).Encode(soFar)
			_ = http.NewResponseController(w).Flush()
		}
		withJSON(func(r *http.Request, body T) (any, error) { return handle(r, body, progress) })(w, r)
	}
}

// withJSON adapts handle to an HTTP handler. It decodes the JSON request body into a T, which stays
// zero if the body is empty, and writes handle's result or error as JSON.
func withJSON[T any](handle func(*http.Request, T) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var body T
		if err := decodeBody(http.MaxBytesReader(w, r.Body, maxBody), &body); err != nil {
			writeError(w, control.Invalid("invalid request body: %.200v", err))
			return
		}
		response, err := handle(r, body)
		if err != nil {
			writeError(w, err)
			return
		}
		writeJSON(w, http.StatusOK, response)
	}
}

func decodeBody(body io.Reader, into any) error {
	text, err := io.ReadAll(body)
	if err != nil || len(bytes.TrimSpace(text)) == 0 {
		return err
	}
	if !utf8.Valid(text) {
		return errors.New("the text is not UTF-8")
	}
	if !json.Valid(text) {
		return errors.New(`want one JSON object, such as {"node": "m1"}`)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		return fmt.Errorf("%s must be %s", wrong.Field, describeType(wrong.Type))
	}
	return err
}

func describeType(t reflect.Type) string {
	if reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return `a string such as "5s"`
	}
	switch t.Kind() {
	case reflect.Int, reflect.Int64:
		return "a whole number of at most " + strconv.Itoa(math.MaxInt32)
	case reflect.Bool:
		return "true or false"
	case reflect.Slice:
		return "a list"
	}
	return "a string"
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if status != http.StatusOK {
		// Leave a 200 implicit, because a burst or a load may already have sent its header with its progress.
		w.WriteHeader(status)
	}
	// Encode fails only if the client has disconnected, and then there is nobody to tell.
	_ = json.NewEncoder(w).Encode(body)
}
