package dispatch

import "net/http"

// HandlerWrapper can be implemented by the value that a node's REST API sends its requests to
// (rest.Config.Cluster), such as the recorder of searches. That value never sees a request that the HTTP handler
// answers by itself, such as a search that gets an injected failure. To see those too, it can wrap the whole
// handler. The node calls WrapHandler once, when it starts.
type HandlerWrapper interface {
	WrapHandler(http.Handler) http.Handler
}
