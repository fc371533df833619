package controlapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// Error is an error response of the control API. Its JSON has the same shape as OpenSearch's errors.
type Error struct {
	Cause  cause `json:"error"`
	Status int   `json:"status"`
}

type cause struct {
	Reason string `json:"reason"`
}

func (e *Error) Error() string { return e.Cause.Reason }

// errorOf converts an HTTP error response, from the control API or from a node, to an Error.
func errorOf(status int, body []byte) *Error {
	var e Error
	// If the body is not a JSON error, the message falls back to the HTTP status.
	_ = json.Unmarshal(body, &e)
	return &Error{cause{cmp.Or(e.Cause.Reason, fmt.Sprintf("status %d %s", status, http.StatusText(status)))}, status}
}

func statusOf(err error) int {
	var response *Error
	switch {
	case errors.As(err, &response):
		return response.Status
	case errors.As(err, new(control.InvalidError)):
		return http.StatusBadRequest
	case errors.Is(err, control.ErrFaultsDisabled):
		return http.StatusForbidden
	}
	return http.StatusConflict
}

func writeError(w http.ResponseWriter, err error) {
	status := statusOf(err)
	writeJSON(w, status, Error{cause{err.Error()}, status})
}
