package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	connections = 64
	liveTimeout = 5 * time.Minute
)

// exchange is an HTTP request, and a text that its response must contain.
type exchange struct{ route, body, want string }

// repeat sends the request a number of times, over connections to all nodes.
func (e exchange) repeat(nodes []liveNode, times int) error {
	var left atomic.Int64
	left.Store(int64(times))
	var clients errgroup.Group
	for i := range min(connections, times) {
		clients.Go(func() error { return e.repeatOnConnection(nodes[i%len(nodes)].HTTP, &left) })
	}
	return clients.Wait()
}

// repeatOnConnection sends the request on one connection until left is used up. It does not use http.Client, which
// would take much CPU time away from the cluster on the same machine.
func (e exchange) repeatOnConnection(address string, left *atomic.Int64) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(liveTimeout)) // If this fails, so does the write below.
	request := fmt.Appendf(nil,
		"%s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		e.route, address, len(e.body), e.body)
	responses := bufio.NewReader(conn)
	for left.Add(-1) >= 0 {
		if _, err := conn.Write(request); err != nil {
			return err
		}
		if err := e.checkResponse(responses); err != nil {
			return err
		}
	}
	return nil
}

func (e exchange) checkResponse(r *bufio.Reader) error {
	response, err := http.ReadResponse(r, nil)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK || !bytes.Contains(body, []byte(e.want)) {
		return errors.Join(err, fmt.Errorf("%s: %s %s, want 200 with %s", e.route, response.Status, body, e.want))
	}
	return err
}
