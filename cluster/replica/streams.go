package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// streams implements [raft.StreamLayer], and tracks all connections so that closeAll can close them.
// Raft's own shutdown would leave busy connections open, and wait for their timeouts.
//
// The dialer begins each connection with a greeting, which the receiver checks before raft reads anything.
// The greeting has the ID of the intended server, because a node that has lost its disk listens at its old
// address, but must neither vote nor accept entries as the old server. It also has the sender and its cluster
// ID, because raft would mistake another cluster's entries for its own if their indexes and terms matched.
type streams struct {
	net.Listener
	replica *Replica
	ctx     context.Context // closeAll cancels ctx.
	cancel  context.CancelFunc

	mu   sync.Mutex
	open []*stream // open has all open connections, dialed or accepted, oldest first.
}

type stream struct {
	net.Conn
	owner          *streams
	awaitsGreeting atomic.Bool // awaitsGreeting is true for an accepted connection until its greeting is checked.
}

func newStreams(r *Replica) *streams {
	s := &streams{Listener: r.cfg.Listener, replica: r}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Addr implements [net.Listener]. It returns "host:port/id", which raft uses as this server's address.
func (s *streams) Addr() net.Addr { return address(s.replica.cfg.server().raftAddress()) }

type address string

func (address) Network() string  { return "raft" }
func (a address) String() string { return string(a) }

// Accept implements [net.Listener].
func (s *streams) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	s.evictUnidentified()
	accepted := &stream{Conn: conn, owner: s}
	accepted.awaitsGreeting.Store(true)
	return s.add(accepted)
}

// maxUnidentified bounds the accepted connections that have not sent their greeting (the first message,
// which identifies the dialer) yet. Otherwise idle connections could use up the listener's connection
// limit, and lock members out.
const maxUnidentified = 256

// evictUnidentified closes the oldest connection without a greeting if there are too many.
func (s *streams) evictUnidentified() {
	s.mu.Lock()
	waiting := slices.DeleteFunc(slices.Clone(s.open), func(t *stream) bool { return !t.awaitsGreeting.Load() })
	s.mu.Unlock()
	if len(waiting) >= maxUnidentified {
		_ = waiting[0].Close() // The error is ignored: raft's pending read reports the closed connection.
	}
}

// Dial implements [raft.StreamLayer].
func (s *streams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	where, id := splitID(to)
	conn, err := s.replica.cfg.Dial(ctx, where)
	if err != nil {
		return nil, err
	}
	greeting := strings.Join([]string{id, s.replica.ClusterID(), s.replica.cfg.ID, s.replica.cfg.Name}, "\n")
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // Closing interrupts the write below.
	_, err = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(greeting))), greeting...))
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close() // Close's error is ignored in favor of the write's.
		return nil, err
	}
	return s.add(&stream{Conn: conn, owner: s})
}

func (s *streams) add(t *stream) (net.Conn, error) {
	s.mu.Lock()
	err := s.ctx.Err()
	if err == nil {
		s.open = append(s.open, t)
	}
	s.mu.Unlock()
	if err != nil {
		_ = t.Conn.Close() // Close's error is ignored in favor of err.
		return nil, err
	}
	return t, nil
}

// closeAll closes all connections, ends all dials, and refuses new ones.
func (s *streams) closeAll() {
	s.mu.Lock()
	s.cancel()
	open := slices.Clone(s.open)
	s.mu.Unlock()
	for _, t := range open {
		_ = t.Conn.Close() // The error is ignored: raft's next read or write reports the closed connection.
	}
}

// Read implements [net.Conn].
func (t *stream) Read(p []byte) (int, error) {
	if t.awaitsGreeting.Load() {
		if err := t.owner.checkGreeting(t.Conn); err != nil {
			t.owner.replica.cfg.Log.Debug("rejected a raft connection", "from", t.RemoteAddr(), "error", err)
			return 0, io.EOF // Raft then closes the connection.
		}
		t.awaitsGreeting.Store(false)
	}
	return t.Conn.Read(p)
}

// greetingTimeout bounds how long a connection that has not identified itself stays open. It
// includes the TLS handshake.
const greetingTimeout = 10 * time.Second

func (s *streams) checkGreeting(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(greetingTimeout)); err != nil {
		return err
	}
	var size uint16
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	greeting := make([]byte, size)
	if _, err := io.ReadFull(conn, greeting); err != nil {
		return err
	}
	fields := strings.SplitN(string(greeting), "\n", 4)
	if len(fields) < 4 {
		return errors.New("malformed greeting")
	}
	to, clusterID, from := fields[0], fields[1], Server{ID: fields[2], Name: fields[3]}
	if to != s.replica.cfg.ID {
		return fmt.Errorf("it is for server %q", to)
	}
	if err := s.replica.Admit(from, clusterID); err != nil && s.replica.cfg.NewClusterID != "" {
		return err
	}
	return conn.SetDeadline(time.Time{})
}

// Close implements [net.Conn].
func (t *stream) Close() error {
	t.owner.mu.Lock()
	t.owner.open = slices.DeleteFunc(t.owner.open, func(o *stream) bool { return o == t })
	t.owner.mu.Unlock()
	return t.Conn.Close()
}
