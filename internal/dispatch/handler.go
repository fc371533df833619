package dispatch

import "net/http"

// HandlerWrapper is implemented by a node's front that must also see the requests which never reach it, such
// as a search that gets an injected failure. The node calls it once, when it starts.
type HandlerWrapper interface {
	WrapHandler(http.Handler) http.Handler
}
