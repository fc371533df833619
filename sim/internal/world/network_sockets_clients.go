package world

import (
	"context"
	"crypto/rand"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/node"
)

// socketClients carries the clients' requests of a live run over HTTP.
//
// It controls both the client and the server side of each request. The invariant checks need a
// response to be recorded after the node's last event for that request. So the client must be able
// to wait for the node's handler, even after it has disconnected.
type socketClients struct {
	transport *http.Transport
	expected  sync.Map // expected maps the ID of each request that is on its way to a node to its *exchange.
	// lastStep maps each node (*member) to a channel, which is closed when the latest scenario
	// step's request to that node has arrived.
	lastStep sync.Map
}

// exchangeHeader is the HTTP header that carries the ID which this run gave a request; see
// [exchange]. A node aborts any request without a known ID, such as one from another program.
const exchangeHeader = "X-Wlmsim-Exchange"

// An exchange is the state of one HTTP request in flight, which the client and the node's handler
// share. It is also the [http.RoundTripper] that adds its ID to the request.
type exchange struct {
	id        string
	transport *http.Transport
	recorded  bool // The sender records this search's events, so the node must not; see [player.Recorded].
	// receipt is where the node's side notes which version a write has produced. It is nil unless
	// the request is a write of a scenario step.
	receipt *observer.Receipt
	resent  func(error)   // This tells the sender that the node has sent its write again; see [node.OnResend].
	arrive  func()        // The handler calls this when the request has reached the node.
	handled chan struct{} // handled is closed when the handler has returned.
}

// RoundTrip sends a request with the exchange's ID. It implements [http.RoundTripper].
func (x *exchange) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set(exchangeHeader, x.id)
	return x.transport.RoundTrip(r)
}

// serve starts the HTTP server of a running node. The server stops when the node crashes, begins to
// leave or stops, or when the run ends.
func (c *socketClients) serve(inc *incarnation, listener net.Listener) {
	handle := func(w http.ResponseWriter, r *http.Request) { c.handle(inc, w, r) }
	server := &http.Server{
		Handler:           http.HandlerFunc(handle),
		MaxHeaderBytes:    rest.MaxHeaderBytes,
		ReadHeaderTimeout: rest.ReadHeaderTimeout,
	}
	// Serve returns an error when the server is closed below.
	inc.m.w.player.Background.Go(func() { _ = server.Serve(listener) })
	inc.m.w.player.Background.Go(func() {
		defer server.Close()
		select {
		case <-inc.ended:
		case <-inc.httpOpen.Done():
		case <-inc.m.w.player.Context().Done():
		}
	})
}

// handle passes a request to the node, if the node is still running and this run has sent the
// request.
func (c *socketClients) handle(inc *incarnation, w http.ResponseWriter, r *http.Request) {
	if inc.m.current.Load() != inc {
		panic(http.ErrAbortHandler)
	}
	found, expected := c.expected.LoadAndDelete(r.Header.Get(exchangeHeader))
	if !expected {
		panic(http.ErrAbortHandler)
	}
	x := found.(*exchange)
	defer close(x.handled)
	if x.recorded {
		r = r.WithContext(player.WithRecorded(r.Context()))
	}
	if x.receipt != nil {
		r = r.WithContext(observer.WithReceipt(r.Context(), x.receipt))
	}
	x.arrive()
	inc.node.ServeHTTP(w, r.WithContext(node.OnResend(r.Context(), x.resent)))
}

// send sends a request to the node. It returns when the client has its response or has given up,
// and the node's handler has returned too.
func (n socketNode) send(ctx context.Context, message load.Message) load.Reply {
	m := n.member
	c := &n.network.clients
	inc := m.current.Load()
	if inc == nil || !inc.servesClients() { // Send nothing, since another program may have the port of a node that is down.
		return load.Reply{Unreachable: true}
	}
	x := &exchange{
		id:        rand.Text(),
		transport: c.transport,
		recorded:  player.Recorded(ctx),
		receipt:   observer.ReceiptOf(ctx),
		resent:    func(earlier error) { node.Resent(ctx, earlier) },
		arrive:    n.arrive,
		handled:   make(chan struct{}),
	}
	c.expected.Store(x.id, x)
	client := load.Client{
		HTTP: &http.Client{Transport: x},
		URLs: map[string]string{m.name: "http://" + n.network.endpointOf(m).HTTP},
	}
	reply := client.Do(ctx, m.name, message)
	if _, neverArrived := c.expected.LoadAndDelete(x.id); !neverArrived {
		<-x.handled
	}
	if !inc.servesClients() {
		return load.Reply{}
	}
	return reply
}

// The requests of a scenario's steps must reach a node in the order of the file, but each has its
// own connection. So a request is not sent until the previous one has arrived.
const (
	// After the previous request has arrived, the next one waits this much longer, to give it a
	// head start.
	stepSpacing = 2 * time.Millisecond
	// A request waits for the previous one at most this long, plus the latency, since the previous
	// step may never send a request.
	maxWaitForPrevious = 250 * time.Millisecond
)

// socketNode is an HTTP client of one node in a live run. Each step of the scenario gets its own,
// so that their requests can be ordered. The searches of loads (generated background traffic) use
// it too, unordered. It implements [player.Node].
type socketNode struct {
	*member
	network *socketNetwork
	// previousArrived is closed when the previous step's request has reached this node. It is nil
	// if there was none.
	previousArrived <-chan struct{}
	// arrive reports that this step's request has arrived, which lets the next step send its own.
	arrive func()
}

// client returns an HTTP client of a node, for one step of the scenario. Its request waits until
// that of the previous step has reached the same node.
func (n *socketNetwork) client(m *member) player.Node {
	arrived := make(chan struct{})
	previous, _ := n.clients.lastStep.Swap(m, arrived)
	previousArrived, _ := previous.(chan struct{})
	arrive := sync.OnceFunc(func() { close(arrived) })
	time.AfterFunc(time.Duration(m.cluster.file.Cluster.Latency.Max)+maxWaitForPrevious, arrive)
	return socketNode{m, n, previousArrived, arrive}
}

// beginSteps makes client forget its earlier calls. Each client normally waits for the request of
// the one created before it. But the clients so far were created for background loads, and the
// scenario's first step must not wait for those.
func (n *socketNetwork) beginSteps() { n.clients.lastStep.Clear() }

// travel sleeps for the one-way latency between a client and the node, which loopback lacks.
func (n socketNode) travel() {
	latency := n.w.file.Cluster.Latency
	select {
	case <-time.After(time.Duration(latency.Min + mathrand.N(latency.Max-latency.Min+1))):
	case <-n.w.player.Context().Done():
	}
}

// Do sends the request of a scenario step, once the previous step's request has reached the node.
// It implements [player.Node].
func (n socketNode) Do(ctx context.Context, message load.Message) load.Reply {
	n.travel()
	defer n.travel()
	defer n.arrive()
	if n.previousArrived != nil {
		<-n.previousArrived
	}
	time.Sleep(stepSpacing)
	return n.send(ctx, message)
}

var _ player.OrderedNode = socketNode{}

// LetOthersPass implements [player.OrderedNode].
func (n socketNode) LetOthersPass() {
	if n.previousArrived != nil {
		<-n.previousArrived
	}
	n.arrive()
}

// Search sends one attempt of a background load's search. Unlike Do, it does not wait for earlier
// requests to arrive. It implements [player.Node].
func (n socketNode) Search(ctx context.Context, r *load.Request, groupID string) load.Response {
	n.travel()
	defer n.travel()
	return n.send(player.WithRecorded(ctx), r.EncodeAs(ctx, groupID)).Response()
}
