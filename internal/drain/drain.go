package drain

import (
	"io"
	"net/http"
	"time"
)

// linger is how long a connection stays open for a body that the client was not asked to send. A client
// that does not wait for "100 Continue" has begun to send by then.
const linger = time.Second

// Handler returns a handler that calls next, and discards up to limit bytes that next leaves of a
// request's body. That happens when next begins its response, so next must set a write deadline only
// after calling WriteHeader, or a slow sender would use it up.
func Handler(next http.Handler, limit int64) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 0 || r.Body == nil {
			next.ServeHTTP(w, r)
			return
		}
		// The request is copied, because net/http looks at the type of the original's body to decide
		// whether the connection can be reused.
		x := &exchange{ResponseWriter: w, request: *r, body: countedBody{ReadCloser: r.Body}, limit: limit}
		x.request.Body = &x.body
		next.ServeHTTP(x, &x.request)
		x.beforeResponse()
		if x.awaitsContinue() {
			x.discardUnasked()
		}
	})
}

// countedBody records how far a request's body has been read.
type countedBody struct {
	io.ReadCloser
	started bool  // Read has been called, which makes net/http send any "100 Continue".
	ended   bool  // Read has returned an error, such as io.EOF.
	bytes   int64 // read so far
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.started = true
	b.ended = err != nil
	b.bytes += int64(n)
	return n, err
}

// exchange is the [http.ResponseWriter] of a request that has a body.
type exchange struct {
	http.ResponseWriter
	request    http.Request
	body       countedBody
	limit      int64
	responding bool
}

func (x *exchange) WriteHeader(status int) {
	x.beforeResponse()
	x.ResponseWriter.WriteHeader(status)
}

func (x *exchange) Write(p []byte) (int, error) {
	x.beforeResponse()
	return x.ResponseWriter.Write(p)
}

// FlushError is what [http.ResponseController.Flush] calls.
func (x *exchange) FlushError() error {
	x.beforeResponse()
	return http.NewResponseController(x.ResponseWriter).Flush()
}

// Unwrap lets an [http.ResponseController] set deadlines.
func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }

func (x *exchange) beforeResponse() {
	if !x.responding && !x.awaitsContinue() {
		x.discard()
	}
	x.responding = true
}

// awaitsContinue reports whether the client may still be waiting for "100 Continue". net/http has
// rejected every other expectation.
func (x *exchange) awaitsContinue() bool {
	return !x.body.started && x.request.ProtoAtLeast(1, 1) && x.request.Header.Get("Expect") != ""
}

// discard reads the rest of the body, unless that is known to exceed the limit.
func (x *exchange) discard() {
	if x.body.ended || x.request.ContentLength-x.body.bytes > x.limit {
		return
	}
	// If this stops before the end of the body, net/http notices that and closes the connection.
	_, _ = io.CopyN(io.Discard, &x.body, x.limit)
}

// discardUnasked sends the response, and then discards the body if the client sends it after all.
func (x *exchange) discardUnasked() {
	control := http.NewResponseController(x.ResponseWriter)
	if control.Flush() != nil {
		return // The client has disconnected.
	}
	// A timer ends the wait, because a deadline that was set now would replace the server's ReadTimeout.
	giveUp := time.AfterFunc(linger, func() {
		_ = control.SetReadDeadline(time.Now()) // It fails only if the connection is closed.
	})
	_, _ = x.body.Read(make([]byte, 1)) // The body records an error.
	giveUp.Stop()
	x.discard()
}
