package netsim

// Flow is the sender and receiver of bytes.
type Flow struct {
	From, To string // names of hosts
	// FromPort and ToPort are the ports of the sender and receiver.
	FromPort, ToPort int
	// Stream is the number of the connection, from 1. It is 0 for datagrams.
	Stream uint64
}

// Tap receives everything that is sent, on the sender's goroutine and before it can
// arrive. It must not block or keep the bytes. Its calls are concurrent, except those
// for one direction of a stream.
type Tap interface {
	// Stream is called for each direction of a new connection. The returned function
	// receives the bytes in order, in pieces of any size. It can be nil.
	Stream(Flow) func([]byte)
	// Datagram is called for each datagram, and for each packet of [KeptConnections].
	Datagram(Flow, []byte)
}

// sinks returns the functions of all taps for a direction of a stream.
func sinks(taps []Tap, flow Flow) (found []func([]byte)) {
	for _, tap := range taps {
		if sink := tap.Stream(flow); sink != nil {
			found = append(found, sink)
		}
	}
	return found
}
