package netsim

import (
	"fmt"
	"time"
)

// Kind is the kind of a delivery.
type Kind uint8

// The kinds of deliveries.
const (
	Datagram  Kind = iota + 1 // a datagram was added to a socket's queue
	Dropped                   // a datagram arrived and was dropped; see Why
	Dialled                   // a dial reached its host
	Refused                   // the refusal of a dial reached the dialer
	Connected                 // the acceptance of a dial reached the dialer
	Data                      // bytes of a stream arrived
	End                       // the end of one direction of a stream arrived
	Reset                     // a reset arrived
)

// String returns the kind in lower case.
func (k Kind) String() string {
	names := [...]string{"", "datagram", "dropped", "dialled", "refused", "connected", "data", "end", "reset"}
	if k == 0 || int(k) >= len(names) {
		return fmt.Sprintf("kind %d", int(k))
	}
	return names[k]
}

// Why is the reason why a datagram was dropped on arrival.
type Why uint8

// The reasons.
const (
	ByCut     Why = iota + 1 // a partition started while it was in flight
	QueueFull                // its socket's queue was full
	NoSocket                 // no socket has the port, or the host is down
)

// String returns the reason.
func (w Why) String() string {
	names := [...]string{"", "by a cut", "queue full", "no socket"}
	if w == 0 || int(w) >= len(names) {
		return fmt.Sprintf("why %d", int(w))
	}
	return names[w]
}

// Delivery is one event of the network.
type Delivery struct {
	// At is the time since the creation of the network.
	At       time.Duration
	Kind     Kind
	Why      Why // for Dropped
	From, To string
	// Port is the receiver's port for datagrams, and the listener's for streams.
	Port int
	// Stream is the number of the connection, from 1. It is 0 for datagrams.
	Stream uint64
	Bytes  int
}

// String returns the delivery in one line, such as "1.5ms m1 -> m2 :7946 datagram 120".
func (d Delivery) String() string {
	line := fmt.Sprintf("%s %s -> %s :%d %s", d.At, d.From, d.To, d.Port, d.Kind)
	if d.Why != 0 {
		line += " " + d.Why.String()
	}
	if d.Stream != 0 {
		line += fmt.Sprintf(" #%d", d.Stream)
	}
	if d.Bytes != 0 {
		line += fmt.Sprintf(" %d", d.Bytes)
	}
	return line
}

// Stats are the counters of a network.
type Stats struct {
	// Dials counts all dials, Refusals the refused ones.
	Dials, Refusals uint64
	// StreamBytes counts the bytes written to streams.
	StreamBytes uint64
	// Retransmissions counts the messages of streams that were lost at least once.
	Retransmissions uint64
	// Sent counts the written datagrams. Delivered counts those that were added to a
	// socket's queue, including duplicates.
	Sent, Delivered uint64
	// These count the dropped datagrams by cause. Lost is for a link's loss rate, Cut for
	// partitions, Full for a full queue or link, and Unreachable for a port without a socket.
	Lost, Cut, Full, Unreachable uint64
	// Duplicated and Reordered count the datagrams with these faults.
	Duplicated, Reordered uint64
}
