package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/control"
	"github.com/wlmsim/wlmsim/sim/page"
)

// The paths of the page and of the API.
const (
	PagePath = "/_wlmsim/ui"
	apiPath  = "/_wlmsim/ctl/"
)

// maxBody has room for a partition that names every node of the largest cluster.
const maxBody = 16 << 10

// Config describes the cluster behind a console.
type Config struct {
	Controller *control.Controller
	REST       rest.Config  // of the nodes: their login rules and Dimension
	Nodes      *http.Client // for requests to the nodes
	Index      string       // that a burst searches
	Curl       string       // how the page's commands begin
}

type server struct {
	Config
	searches atomic.Int64 // of bursts, in flight
	bursts   atomic.Int64 // so far
}

// New returns the server of a console.
func New(c Config) *http.Server {
	s := &server{Config: c}
	api := http.NewServeMux()
	api.HandleFunc("GET "+apiPath+"status", func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, http.StatusOK, c.Controller.Status(r.Context()))
	})
	api.HandleFunc("GET "+apiPath+"history", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusOK, c.Controller.History())
	})
	api.Handle("POST "+apiPath+"limit", withJSON(s.changeLimit))
	api.Handle("POST "+apiPath+"burst", withJSON(s.sendBurst))
	api.Handle("POST "+apiPath+"{command}", withJSON(func(r *http.Request, body control.Request) (any, error) {
		return c.Controller.Do(r.Context(), r.PathValue("command"), body)
	}))
	routes := http.NewServeMux()
	routes.Handle(apiPath, sameOriginOnly(api))
	routes.Handle("GET "+PagePath, page.Live(c.Curl))
	routes.Handle("GET /{$}", http.RedirectHandler(PagePath, http.StatusFound))
	return &http.Server{
		Handler:           knownHostOnly(rest.RequireLogin(c.REST, routes)),
		MaxHeaderBytes:    rest.MaxHeaders,
		ReadHeaderTimeout: rest.ReadHeaderTimeout,
		ReadTimeout:       rest.ReadTimeout,
		IdleTimeout:       rest.IdleTimeout,
		ErrorLog:          log.New(io.Discard, "", 0), // browsers abort handshakes with an unknown authority
	}
}

// withJSON returns a handler that decodes a request, which may be empty, and encodes the response.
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
	if !json.Valid(text) {
		return errors.New(`want one JSON object, such as {"node": "m1"}`)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has disconnected
}
