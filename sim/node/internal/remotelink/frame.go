package remotelink

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
)

// maxFrame is the maximum size of a frame's body in bytes. It is large enough for a response that
// carries all the documents that a cluster can store.
const maxFrame = 256 << 20

// frame is one message on a connection: a request, or a response, which repeats the id of its request.
// The server's first frame is its [Hello].
type frame struct {
	id   uint32
	body []byte
}

func readFrame(r io.Reader) (frame, error) {
	var header [8]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return frame{}, err
	}
	size := int64(binary.BigEndian.Uint32(header[4:]))
	if size > maxFrame {
		return frame{}, fmt.Errorf("the message is %d bytes long: the maximum is %d", size, maxFrame)
	}
	// ReadAll allocates only for the bytes that arrive, so a false size in the header costs no memory.
	body, err := io.ReadAll(io.LimitReader(r, size))
	if err == nil && int64(len(body)) < size {
		err = io.ErrUnexpectedEOF
	}
	return frame{binary.BigEndian.Uint32(header[:]), body}, err
}

func (f frame) encode() []byte {
	header := binary.BigEndian.AppendUint32(nil, f.id)
	header = binary.BigEndian.AppendUint32(header, uint32(len(f.body)))
	return append(header, f.body...)
}

// writeFrames writes frames until ctx ends or a write fails, and then closes the connection.
func writeFrames(ctx context.Context, conn net.Conn, frames <-chan frame) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // Closing interrupts a blocked write.
	for {
		select {
		case f := <-frames:
			if _, err := conn.Write(f.encode()); err != nil {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}
