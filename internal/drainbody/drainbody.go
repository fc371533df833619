package drainbody

import (
	"io"
	"net/http"
)

// Handler returns a handler that calls next, and discards up to limit bytes of the request's body that next has
// left unread. It does so when next begins its response. So next must set a write deadline only after calling
// WriteHeader. Otherwise the deadline could pass while a slow client is still sending.
//
// If the request has "Expect: 100-continue", the handler still asks for the body and discards it. Such a client
// may send its body without waiting, and since Go 1.27 a body cannot be read after the response.
func Handler(next http.Handler, limit int64) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 0 || r.Body == nil {
			next.ServeHTTP(w, r)
			return
		}
		// Replace the body in a copy of the request, and leave r unchanged. net/http looks at the type of r.Body
		// to decide whether the connection can be reused.
		x := &exchange{ResponseWriter: w, request: *r, body: countedBody{ReadCloser: r.Body}, limit: limit}
		x.request.Body = &x.body
		next.ServeHTTP(x, &x.request)
		x.beforeResponse()
	})
}

// countedBody records how far a request's body has been read.
type countedBody struct {
	io.ReadCloser
	ended bool  // Read has returned an error, such as io.EOF.
	bytes int64 // read so far
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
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
	if !x.responding {
		x.discard()
	}
	x.responding = true
}

// discard reads the rest of the body, unless that is known to exceed the limit.
func (x *exchange) discard() {
	if x.body.ended || x.request.ContentLength-x.body.bytes > x.limit {
		return
	}
	// Ignore the result. If the copy stops before the end of the body, net/http notices that and closes the
	// connection.
	_, _ = io.CopyN(io.Discard, &x.body, x.limit)
}
