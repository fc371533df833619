package gossip

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
)

// kind is the type of a message. The numbers are part of the wire format.
type kind byte

const (
	kindRequest  kind = 1 // A request runs the receiver's Handler.
	kindResponse kind = 2 // A response has the ID of its request, and a status.
	kindCancel   kind = 3 // A cancel cancels the handler's context. It is resent until there is a response.
	kindPing     kind = 4 // A ping gets statusMissing, unless the receiver is handling the request with that ID.
	kindLeave    kind = 5 // The sender leaves the cluster for good.
)

// status is the result that a response reports.
type status byte

const (
	statusOK     status = 0 // The body is the handler's response.
	statusFailed status = 1 // The body is the text of the handler's error.
	statusBusy   status = 2 // The receiver rejected the request: it runs Bounds.Handled handlers already.
	// statusMissing responds to a ping or cancel for a request that is not being handled. Either the
	// request or its response is still in flight, or one of them was lost.
	statusMissing status = 3
)

// message is a request, response, cancel, ping or leave notice for another node. A response, ping or
// cancel has the id of the request that it refers to. Each requester numbers its own requests, and
// starts over when it restarts.
type message struct {
	kind   kind
	status status
	id     uint64
	body   []byte
}

// headerBytes is the encoded size of a message's kind, status, ID and body length.
const headerBytes = 1 + 1 + 8 + 4

func (m message) size() int { return headerBytes + len(m.body) }

// appendBatch encodes a batch of messages and appends it to b. The encoding has one line that identifies
// the sender (from), one that identifies the receiver (to), and then each message's header and body.
func appendBatch(b []byte, from, to string, batch []message) []byte {
	size := len(from) + len(to) + 2
	for _, m := range batch {
		size += m.size()
	}
	b = slices.Grow(b, size)
	b = append(b, from...)
	b = append(b, '\n')
	b = append(b, to...)
	b = append(b, '\n')
	for _, m := range batch {
		b = append(b, byte(m.kind), byte(m.status))
		b = binary.BigEndian.AppendUint64(b, m.id)
		b = binary.BigEndian.AppendUint32(b, uint32(len(m.body)))
		b = append(b, m.body...)
	}
	return b
}

// decodeBatch is the inverse of appendBatch. It appends the messages to batch. The results share memory with b.
func decodeBatch(b []byte, batch []message) (from, to []byte, _ []message, err error) {
	from, rest, _ := bytes.Cut(b, []byte("\n"))
	to, rest, found := bytes.Cut(rest, []byte("\n"))
	if !found {
		return nil, nil, nil, fmt.Errorf("%w: it does not begin with two incarnations", errMalformed)
	}
	for len(rest) > 0 {
		if len(rest) < headerBytes {
			return nil, nil, nil, fmt.Errorf("%w: %d bytes left, want a header of %d",
				errMalformed, len(rest), headerBytes)
		}
		m := message{kind: kind(rest[0]), status: status(rest[1]), id: binary.BigEndian.Uint64(rest[2:])}
		size := int64(binary.BigEndian.Uint32(rest[10:]))
		rest = rest[headerBytes:]
		if size > int64(len(rest)) {
			return nil, nil, nil, fmt.Errorf("%w: a body of %d bytes, only %d left", errMalformed, size, len(rest))
		}
		m.body, rest = rest[:size:size], rest[size:]
		batch = append(batch, m)
	}
	return from, to, batch, nil
}
